import JSON
import Sinks
import Social
import Visibility

/// The events of one request, each accepted or refused.
struct Batch {
  struct Entry {
    /// Its place in the body.
    var range: Range<Int>
    /// The id that it gets if it has none.
    var newID: EventID
    var result: Result<EventCheck.Accepted, Refusal>
    /// The fields of an accepted edit or profile that lose to newer values.
    var supersededFields: [String] = []
  }

  let body: [UInt8]
  let isSingle: Bool
  let caller: Caller
  /// The time of its arrival in Unix milliseconds.
  let timestamp: Int64
  private(set) var entries: [Entry] = []
  /// The posts that must be looked up, by the number of their entry: an event may name a share instead of its post, and a
  /// `post_id` that has not our form may be that of an imported post.
  private(set) var references: [Int: PostReference] = [:]
  /// The users whose events were refused because they have deleted their accounts.
  private(set) var gone: Set<UserID> = []

  /// `throttled` has the refusals of the events beyond the caller's `RateLimit`, by their places.
  init(
    _ body: [UInt8], _ list: EventList, _ check: EventCheck, throttled: [Int: Refusal] = [:], ids: inout AscendingIDs
  ) {
    self.body = body
    isSingle = list.isSingle
    timestamp = check.now
    caller = check.caller
    entries.reserveCapacity(list.ranges.count)
    body.withUnsafeBufferPointer { body in
      for range in list.ranges {
        let bytes = UnsafeBufferPointer(rebasing: body[range])
        let newID = ids.next(at: check.now)
        let result = throttled[entries.count].map { .failure($0) } ?? check.check(bytes, newID: newID)
        switch result {
        case .success(let accepted):
          switch accepted.event.action {
          case .like(let post), .unlike(let post), .comment(let post, _), .report(.post(let post), _),
            .save(let post), .bookmark(let post), .unsave(let post), .share(let post), .unshare(let post):
            references[entries.count] = .id(post)
          default: break
          }
        case .failure(let refusal) where refusal.field == "post_id":
          // In a valid event, the field itself was refused.
          guard (try? Event(json: bytes, withoutID: newID)) == nil else { break }
          let reference = Event.postReference(in: bytes).map { PostReference($0.text) }
          guard case .app(let text, _) = reference else { break }
          references[entries.count] = .app(text, author: Self.amender(bytes))
        case .failure(let refusal) where refusal.code == "account_deleted":
          if let event = try? Event(json: bytes, withoutID: newID) { gone.insert(event.initiator) }
        default: break
        }
        entries.append(Entry(range: range, newID: newID, result: result))
      }
    }
  }

  /// The user of an edit or a deletion, who can only mean an own post or comment.
  private static func amender(_ event: UnsafeBufferPointer<UInt8>) -> UserID? {
    guard let type = EventType(of: event), type == .edit || type == .delete else { return nil }
    var user: UserID?
    try? JSONMembers.each(in: event) { name, value, _ in
      if name.utf8.elementsEqual(EventField.userID.rawValue.utf8) { user = UserID(value) }
    }
    return user
  }

  /// For when only these `originals` are known. Any other reference may be a share or an app's own id, and an event that
  /// is stored with one would never reach its post.
  mutating func putOffReferences(besides originals: [PostReference: PostID]) {
    // Later events of the batch may name a share that is put off.
    var putOff: Set<PostID> = []
    for (number, reference) in references.sorted(by: { $0.key < $1.key }) {
      let isOpen =
        switch reference {
        case .id(let post): putOff.contains(post) || originals[reference] == nil
        case .app: originals[reference] == nil
        }
      guard isOpen else { continue }
      if case .success(let accepted) = entries[number].result { putOff.insert(accepted.event.postID) }
      entries[number].result = .failure(.notReady("its post cannot be looked up now; send this again later"))
    }
  }

  /// Makes the events name these posts instead, and checks them again.
  mutating func resolve(_ originals: [PostReference: PostID], _ check: EventCheck) {
    var originals = originals
    for (number, reference) in references.sorted(by: { $0.key < $1.key }) {
      if let original = originals[reference] {
        if reference != .id(original) { rewrite(number, about: original, check) }
      } else if case .app = reference, case .failure(let refusal) = entries[number].result, refusal.status == 400 {
        entries[number].result = .failure(Self.noSuchPost)
      }
      // Later events of the batch may name this share.
      if let event = try? entries[number].result.get().event, case .share(let post) = event.action {
        originals[.id(event.postID)] = post
      }
    }
  }

  var accepted: [Event] { entries.compactMap { try? $0.result.get().event } }

  /// Reads hide what a suspended user has written, but nothing undoes the decisions of a suspended moderator.
  func needsStoredFacts(_ event: Event) -> Bool { event.ruling != nil && caller != .anyone }

  /// For when the results cannot tell who is suspended.
  mutating func putOffDecisions() {
    let open = Set(accepted.filter(needsStoredFacts).map(\.id))
    refuse {
      open.contains($0.id) ? .notReady("the moderator's account cannot be looked up now; send this again later") : nil
    }
  }

  /// Asks about each accepted event, in their order.
  mutating func refuse(_ refusal: (Event) -> Refusal?) {
    for number in entries.indices {
      guard case .success(let accepted) = entries[number].result, let found = refusal(accepted.event) else { continue }
      entries[number].result = .failure(found)
    }
  }

  /// The JSON of an accepted event, as it will be written.
  func value(of number: Int) -> [UInt8] {
    (try? entries[number].result.get())?.value ?? Array(body[entries[number].range])
  }

  mutating func refuse(_ number: Int, with refusal: Refusal) { entries[number].result = .failure(refusal) }

  mutating func note(supersededFields: [String], of number: Int) { entries[number].supersededFields = supersededFields }

  mutating func replace(_ number: Int, with accepted: EventCheck.Accepted) {
    entries[number].result = .success(accepted)
  }

  /// Writes a logical time into an accepted event. Throws if consumers could not parse the result.
  @discardableResult
  mutating func assign(_ field: EventField, _ time: Int64, to number: Int) throws(Refusal) -> Event {
    let accepted = try entries[number].result.get()
    var record = value(of: number)
    // A request that has waited for a handle is judged a second time. The stamp is the last field.
    if accepted.event.gatewayStamp != nil {
      record = Array(record[..<(record.lastIndex(of: UInt8(ascii: ",")) ?? 0)]) + [UInt8(ascii: "}")]
    }
    record = Event.value(record, adding: field, time)
    let event: Event
    do throws(EventError) { event = try Event(json: record) } catch { throw Refusal(error) }
    replace(number, with: EventCheck.Accepted(event: event, route: accepted.route, value: record))
    return event
  }

  /// Gives the events logical arrival times if the wall clock is behind earlier records.
  mutating func assignArrivals(from clock: inout ArrivalClock, now: Int64) {
    clock.advance(to: now + 1, now: now)
    guard clock.isAhead(of: now) else { return }
    for number in entries.indices {
      guard let event = try? entries[number].result.get().event, event.gatewayArrival == nil,
        let time = clock.assignArrival(to: event, now: now)
      else { continue }
      do throws(Refusal) { try assign(.gatewayArrival, time, to: number) } catch { refuse(number, with: error) }
    }
  }

  private static let noSuchPost = Refusal.invalid(
    "post_id", "must be AUTHOR-ID, a user's id and a version 7 UUID, or the id of an imported post")

  private mutating func rewrite(_ number: Int, about post: PostID, _ check: EventCheck) {
    var value = Array(body[entries[number].range])
    guard let place = value.withUnsafeBufferPointer({ Event.postReference(in: $0)?.place }) else { return }
    value.replaceSubrange(place, with: post.description.json.text().utf8)
    let newID = entries[number].newID
    entries[number].result = value.withUnsafeBufferPointer { check.check($0, newID: newID) }.map { accepted in
      EventCheck.Accepted(event: accepted.event, route: accepted.route, value: accepted.value ?? value)
    }
  }
}
