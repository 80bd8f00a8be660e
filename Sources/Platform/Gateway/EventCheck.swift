import BrokerLogs
import Social
import Visibility

/// Decides whether to accept an event, and where to write it.
struct EventCheck {
  /// How far a client's clock may be ahead. Milliseconds.
  static let longestLead: Int64 = 5 * 60_000

  var counts: PartitionCounts
  /// Unix milliseconds. This is also the record's timestamp, which consumers compare with the id's time.
  var now: Int64
  var caller = Caller.anyone
  /// Users who have deleted their accounts.
  var gone: Set<UserID> = []
  var limits = TextLimits()

  struct Accepted: Equatable {
    var event: Event
    var route: Route
    /// The value with an id that the gateway added. Nil if the value is written unchanged.
    var value: [UInt8]?
  }

  /// `made` is the id for an event without one.
  func check(_ bytes: UnsafeBufferPointer<UInt8>, newID made: EventID) -> Result<Accepted, Refusal> {
    guard bytes.count <= Event.maximumBytes else { return .failure(Self.tooLarge(bytes.count)) }
    let event: Event
    do throws(EventError) { event = try Event(json: bytes, withoutID: made) } catch { return .failure(Refusal(error)) }
    guard caller.mayAct(as: event.initiator) else {
      return .failure(.forbidden("user_id", to: caller))
    }
    if let ruling = event.ruling, let refusal = refusal(of: ruling) { return .failure(refusal) }
    do throws(EventError) { try event.requireEffectiveFields(in: bytes) } catch { return .failure(Refusal(error)) }
    if let refusal = limits.refusal(of: event) { return .failure(refusal) }
    if event.isImported, caller != .anyone {
      return .failure(Refusal(403, "forbidden", "only a server's token may import events", field: "imported"))
    }
    if gone.contains(event.initiator), event.type != .accountDeleted {
      return .failure(.accountDeleted)
    }
    let time = event.id.milliseconds
    // Consumers may have forgotten an older id, and then a retry would count twice.
    guard time >= now - Event.longestDelay || event.isImported, time <= now + Self.longestLead else {
      return .failure(wrongTime(time))
    }
    var value: [UInt8]?
    if event.id == made {
      value = Event.value(Array(bytes), with: made)
    }
    if event.type == .lock { value = event.lockRecord(keepingMetaOf: bytes) }
    if let count = value?.count, count > Event.maximumBytes { return .failure(Self.tooLarge(count)) }
    return .success(Accepted(event: event, route: event.route(counts), value: value))
  }

  private func refusal(of ruling: Ruling) -> Refusal? {
    guard caller.mayModerate else { return .notAModerator }
    if ruling.target.isOwnCase(of: ruling.moderator) {
      return Refusal(403, "own_case", "this is the moderator's own case; another one must decide it", field: "user_id")
    }
    return nil
  }

  private static func tooLarge(_ count: Int) -> Refusal {
    Refusal(413, "too_large", "the event has \(count) bytes; the limit is \(Event.maximumBytes)")
  }

  private func wrongTime(_ time: Int64) -> Refusal {
    let seconds = (now - time).magnitude / 1000
    var refusal = Refusal(
      409, "id_time",
      "the id's time is \(seconds) s \(time < now ? "behind" : "ahead of") the gateway's clock. It may be at most 7 days behind and "
        + "5 minutes ahead. Correct the clock, or load older events with `streamsocial import`",
      field: "id")
    refusal.time = now
    return refusal
  }
}

/// The users for whom a request may act and read.
enum Caller: Equatable, Sendable {
  /// Any user: for other servers, and if no tokens are needed.
  case anyone
  case user(UserID)
  /// A user who can also moderate.
  case moderator(UserID)

  var user: UserID? {
    switch self {
    case .anyone: nil
    case .user(let own), .moderator(let own): own
    }
  }

  var mayModerate: Bool { if case .user = self { false } else { true } }

  func mayAct(as user: UserID) -> Bool { self.user.map { $0 == user } ?? true }
}
