import HTTPServer
import JSON
import Social

/// The events of one request while they are written, and the answer.
final class Submission {
  enum Outcome: Equatable {
    case underWay
    case kept(partition: Int32, offset: Int64)
    indirect case refused(Refusal)
  }

  private struct Entry {
    var id: EventID?
    /// The author, if the event is a post, comment or share.
    var author: UserID?
    var topic = SocialTopic.userActions
    var outcome = Outcome.underWay
    /// That of the event's `lastingCopy`. Nil if it has none.
    var copyOutcome: Outcome?
    var supersededFields: [String] = []

    /// An event counts as stored only together with its copy.
    var refusal: Refusal? {
      switch (outcome, copyOutcome) {
      case (.kept, .refused?), (.refused, .kept?):
        var refusal = Refusal(503, "unknown_outcome", "only a part of it was acknowledged; send it again with the same id, which is harmless")
        refusal.event = id
        refusal.retryAfterSeconds = 1
        return refusal
      case (.refused(let refusal), _): return refusal
      default: return nil
      }
    }
  }

  /// The place of an event's `lastingCopy` is that of the event plus this.
  static let firstCopyPlace = 1024

  /// Whether the answer is a single object and not an array.
  let isSingle: Bool
  private var entries: [Entry] = []
  /// The number of events without a result.
  private(set) var missing = 0

  init(isSingle: Bool, count: Int) {
    self.isSingle = isSingle
    entries.reserveCapacity(count)
  }

  /// Adds the next event of the request.
  func add(_ event: Event, to topic: SocialTopic, supersededFields: [String] = []) {
    var entry = Entry(id: event.id, topic: topic, supersededFields: supersededFields)
    switch event.type {
    case .post, .comment, .share: entry.author = event.user
    default: break
    }
    entries.append(entry)
    missing += 1
  }

  /// Adds the next event, which was rejected.
  func add(_ refusal: Refusal) { entries.append(Entry(outcome: .refused(refusal))) }

  /// Makes the answer wait for the `lastingCopy` of an event, too. Returns the copy's place.
  func addCopy(of place: Int) -> Int {
    entries[place].copyOutcome = .underWay
    missing += 1
    return Self.firstCopyPlace + place
  }

  static func isCopy(_ place: Int) -> Bool { place >= firstCopyPlace }

  func topic(at place: Int) -> SocialTopic { Self.isCopy(place) ? .userActions : entries[place].topic }

  func ended(_ place: Int, _ outcome: Outcome) {
    let index = place % Self.firstCopyPlace
    guard entries.indices.contains(index) else { return }
    let present = Self.isCopy(place) ? entries[index].copyOutcome : entries[index].outcome
    guard present == .underWay else { return }
    var outcome = outcome
    if case .refused(var refusal) = outcome {
      refusal.event = entries[index].id
      outcome = .refused(refusal)
    }
    if Self.isCopy(place) { entries[index].copyOutcome = outcome } else { entries[index].outcome = outcome }
    missing -= 1
  }

  /// The answer. For a single event it is the event's result. For several events it is an array in their order, with
  /// status 207 if one of them was rejected.
  var response: HTTPResponse {
    if isSingle, let refusal = entries.first?.refusal { return refusal.response }
    var json = JSONWriter(reserving: 16 + entries.count * 160)
    var status = 200
    // The longest pause that a rejected event needs.
    var retryAfterSeconds = 0
    if !isSingle { json.open("[") }
    for entry in entries {
      if let refusal = entry.refusal {
        status = 207
        retryAfterSeconds = max(retryAfterSeconds, refusal.retryAfterSeconds ?? 0)
        refusal.write(to: &json)
      } else {
        Self.write(entry, to: &json)
      }
    }
    if !isSingle { json.close("]") }
    var response = HTTPResponse.json(json.bytes, status: status)
    if retryAfterSeconds > 0 { response.headers.append(("Retry-After", "\(retryAfterSeconds)")) }
    return response
  }

  private static func write(_ entry: Entry, to json: inout JSONWriter) {
    guard let id = entry.id, case .kept(let partition, let offset) = entry.outcome else { return }
    json.open("{")
    json.name("id")
    json.plain { id.write(to: &$0) }
    if let author = entry.author, !author.isNumber {
      json.member("post_id", PostID(author: author, id: id).description)
    } else if let author = entry.author {
      json.name("post_id")
      json.plain { text in
        JSONWriter.write(author.number, to: &text)
        text.append(UInt8(ascii: "-"))
        id.write(to: &text)
      }
    }
    json.name("at")
    json.plain { text in
      text.append(contentsOf: entry.topic.name.utf8)
      text.append(UInt8(ascii: "-"))
      JSONWriter.write(Int64(partition), to: &text)
      text.append(UInt8(ascii: "@"))
      JSONWriter.write(offset, to: &text)
    }
    if !entry.supersededFields.isEmpty {
      json.name("superseded_fields")
      json.open("[")
      for field in entry.supersededFields { json.plain { $0.append(contentsOf: field.utf8) } }
      json.close("]")
    }
    json.close("}")
  }
}
