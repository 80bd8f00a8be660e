/// The client's side of a fetch session (KIP-227). A request leaves out what earlier ones have already said.
///
/// `Key` identifies a partition, and `Question` is what is requested of it. Once the session has its id (`isOpen`),
/// several requests may be in flight.
struct FetchSessionClient<Key: Hashable & Comparable, Question: Equatable> {
  /// A request's fields about the session.
  struct Head: Equatable {
    var id: Int32
    var epoch: Int32
  }

  /// The contents of a request.
  struct Request {
    /// Grows with each request.
    var number: UInt64
    var head: Head
    var named: [(key: Key, question: Question)]
    var forgotten: [Key]
    /// It names all partitions. The response says whether a session begins.
    var isFull: Bool { head.epoch <= FetchEpoch.initial }
  }

  /// The effect of a response on the session.
  enum Answer: Equatable {
    case fine
    /// The session is gone. The next request must name all partitions.
    case startAnew
  }

  private var id: Int32 = 0
  private var epoch = FetchEpoch.initial
  private var asked: [Key: (question: Question, since: UInt64)] = [:]
  private var number: UInt64 = 0
  /// The full request that began the session. Responses to earlier requests do not concern it.
  private var first: UInt64 = 0
  private var isBeginning = false
  /// The server has no room for our session.
  private(set) var isRefused = false

  /// The session has its id. Only then may a request follow another one that is in flight.
  var isOpen: Bool { id != 0 && epoch > FetchEpoch.initial }
  /// No partition is requested.
  var isEmpty: Bool { asked.isEmpty }
  /// The session is about to begin. Its next request needs the id from the response.
  var isWaitingForID: Bool { isBeginning }

  /// Names all partitions. This ends an earlier session.
  mutating func full(_ wanted: [(key: Key, question: Question)]) -> Request {
    number += 1
    first = number
    asked = [:]
    for (key, question) in wanted { asked[key] = (question, number) }
    let head = Head(id: id, epoch: FetchEpoch.initial)
    id = 0
    epoch = FetchEpoch.initial
    isBeginning = true
    return Request(number: number, head: head, named: wanted, forgotten: [])
  }

  /// Names those of the `changed` partitions whose question differs from the last one. If `ask` returns nil, the
  /// partition is no longer wanted.
  mutating func next(_ changed: [Key], _ ask: (Key) -> Question?) -> Request {
    number += 1
    var request = Request(number: number, head: Head(id: id, epoch: epoch), named: [], forgotten: [])
    for key in changed {
      if let question = ask(key) {
        if let place = asked.index(forKey: key) {
          if asked[place].value.question == question { continue }
          asked.values[place] = (question, number)
        } else {
          asked[key] = (question, number)
        }
        request.named.append((key, question))
      } else if asked.removeValue(forKey: key) != nil {
        request.forgotten.append(key)
      }
    }
    epoch = FetchEpoch.next(after: epoch)
    return request
  }

  /// What was requested of a partition when request `number` was created. Nil if it is no longer requested, or if
  /// something else was requested later. Then the partition's row in the response must be ignored.
  func question(_ key: Key, asOf number: UInt64) -> Question? {
    guard let entry = asked[key], entry.since <= number, number >= first else { return nil }
    return entry.question
  }

  /// Handles the response's fields about the session. `sessionID` is 0 if the server keeps no session.
  mutating func answered(_ request: Request, sessionID: Int32, isSessionError: Bool) -> Answer {
    guard request.number >= first else { return .fine }
    if isSessionError {
      lose()
      return .startAnew
    }
    if request.isFull {
      isBeginning = false
      id = sessionID
      isRefused = sessionID == 0
      epoch = FetchEpoch.next(after: FetchEpoch.initial)
    } else if sessionID != id {
      lose()
      return .startAnew
    }
    return .fine
  }

  /// A request failed, or its response does not fit. The server's state is unknown. So the next request names all
  /// partitions and closes the old session.
  mutating func lose() {
    asked = [:]
    epoch = FetchEpoch.initial
    first = number + 1
    isBeginning = false
  }
}

/// The numbers of a session's requests.
package enum FetchEpoch {
  /// Requests all partitions and a session.
  package static let initial: Int32 = 0
  /// Requests all partitions, without a session.
  package static let final: Int32 = -1

  /// After the largest number comes 1. After `final` comes nothing.
  package static func next(after epoch: Int32) -> Int32 {
    if epoch < 0 { return final }
    return epoch == .max ? 1 : epoch + 1
  }
}
