import Social

/// Decides whether to accept an event, and where to write it.
struct EventCheck {
  /// Older ids are rejected, because consumers may have forgotten them, and a retry would count twice.
  static let oldestID: Int64 = 5 * 60_000
  static let newestID: Int64 = 60_000

  var counts: PartitionCounts
  /// Unix milliseconds. This is also the record's timestamp, which consumers compare with the id's time.
  var now: Int64
  var caller = Caller.anyone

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
    guard caller.mayAct(as: event.user) else {
      return .failure(.forbidden("user_id", to: caller))
    }
    let time = event.id.milliseconds
    guard time >= now - Self.oldestID, time <= now + Self.newestID else { return .failure(wrongTime(time)) }
    var value: [UInt8]?
    if event.id == made {
      value = Event.value(Array(bytes), with: made)
      if let count = value?.count, count > Event.maximumBytes { return .failure(Self.tooLarge(count)) }
    }
    return .success(Accepted(event: event, route: event.route(counts), value: value))
  }

  private static func tooLarge(_ count: Int) -> Refusal {
    Refusal(413, "too_large", "the event has \(count) bytes; the limit is \(Event.maximumBytes)")
  }

  private func wrongTime(_ time: Int64) -> Refusal {
    let seconds = (now - time).magnitude / 1000
    var refusal = Refusal(
      409, "id_time",
      "the id's time is \(seconds) s \(time < now ? "behind" : "ahead of") the gateway's clock. It may be at most 5 minutes behind and "
        + "1 minute ahead. Give a new event a new id. To find out whether an older one was stored, use GET /v1/posts/ID",
      field: "id")
    refusal.time = now
    return refusal
  }
}

/// The users for whom a request may act and read.
enum Caller: Equatable, Sendable {
  /// Any user: for other servers, and if no tokens are needed.
  case anyone
  case user(Int64)

  func mayAct(as user: Int64) -> Bool {
    switch self {
    case .anyone: true
    case .user(let own): own == user
    }
  }
}
