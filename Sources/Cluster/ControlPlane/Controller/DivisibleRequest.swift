import Primitives
import Wire

/// An operator's request that needs more turns, and its results so far. Heartbeats and the quorum do not wait for it.
protocol UnfinishedRequest: Sendable {
  var caller: Caller { get }
  /// How many milliseconds the client has to wait because of its quota.
  var wait: Int64 { get }
  /// Does as much as one turn may. Returns the response when everything is done.
  mutating func goOn(
    by controller: inout ActiveController, at now: Instant, into effects: inout [ControllerEffect]
  ) -> (any ResponseMessage)?
}

/// A request that may name thousands of things. They are handled in order, and each turn handles a part of them.
protocol DivisibleRequest: ControllerRequest {
  /// What later parts must know about earlier ones.
  associatedtype Memory: Sendable
  /// The memory for the first part.
  var memory: Memory { get }
  /// Removes the first things from this request, and returns a request for them. They need about `most` records.
  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self
  /// Handles a part, and adds its results to the response.
  func answerPart(
    by controller: inout ActiveController, _ memory: inout Memory, _ response: inout Response, at now: Instant,
    into effects: inout [ControllerEffect])
}

private struct DividedRequest<Request: DivisibleRequest>: UnfinishedRequest {
  private var rest: Request
  private var memory: Request.Memory
  private(set) var response = Request.Response()
  private var written = (records: 0, bytes: 0)
  let caller: Caller
  private(set) var wait: Int64 = 0

  init(_ request: Request, for caller: Caller) {
    rest = request
    memory = request.memory
    self.caller = caller
  }

  mutating func goOn(
    by controller: inout ActiveController, at now: Instant, into effects: inout [ControllerEffect]
  ) -> (any ResponseMessage)? {
    controller.written = written
    let part = rest.takeFirst(controller.configuration.newRecordsPerTurn, for: controller)
    part.answerPart(by: &controller, &memory, &response, at: now, into: &effects)
    written = controller.written
    wait = max(wait, controller.mutations.wait)
    return rest.itemCount == 0 ? response : nil
  }
}

/// Records that were decided together, but are too many for one turn. They must stay valid whatever brokers' requests
/// change in between.
struct RemainingRecords: UnfinishedRequest {
  let caller: Caller
  let response: any ResponseMessage
  var records: [MetadataRecord]
  var wait: Int64 { 0 }

  mutating func goOn(
    by controller: inout ActiveController, at now: Instant, into effects: inout [ControllerEffect]
  ) -> (any ResponseMessage)? {
    let next = records.takeFirst(controller.configuration.newRecordsPerTurn) { _ in 1 }
    controller.append(next, at: now, into: &effects)
    return records.isEmpty ? response : nil
  }
}

extension ActiveController {
  /// Handles the first part of a request. If there is more, this sets `unfinished`, and the response is not complete.
  mutating func answerInParts<Request: DivisibleRequest>(
    _ request: Request, at now: Instant, into effects: inout [ControllerEffect]
  ) -> Request.Response {
    var work = DividedRequest(request, for: caller)
    if work.goOn(by: &self, at: now, into: &effects) == nil { unfinished = work }
    return work.response
  }

  /// Continues the request that is not finished.
  mutating func goOnWithRequest(at now: Instant, into effects: inout [ControllerEffect]) {
    guard var request = unfinished else { return }
    unfinished = nil
    begin(for: request.caller, at: now)
    if let response = request.goOn(by: &self, at: now, into: &effects) {
      held.lastChange = nextOffset
      respond(response, to: request.caller, throttled: request.wait, into: &effects)
    } else {
      unfinished = request
    }
  }
}

/// The names that a request repeats. Each of them gets one result, an error.
struct RepeatedNames {
  private(set) var all: Set<String> = []
  private var answered: Set<String> = []

  init(_ names: some Sequence<String>) {
    var seen: Set<String> = []
    for name in names where !seen.insert(name).inserted { all.insert(name) }
  }

  /// Notes that the name gets its result now. Returns false if it already has one.
  mutating func answer(_ name: String) -> Bool { answered.insert(name).inserted }
}

extension Array {
  /// Removes and returns the first elements, until they weigh `most` together.
  mutating func takeFirst(_ most: Int, weighing weight: (Element) -> Int) -> [Element] {
    var end = 0
    var sum = 0
    while end < count, sum < most {
      sum += weight(self[end])
      end += 1
    }
    defer { removeFirst(end) }
    return Array(self[..<end])
  }

  /// Removes and returns the first elements, with `most` items in their lists. The last list may be split.
  mutating func takeFirst<Item>(_ most: Int, of list: WritableKeyPath<Element, [Item]>) -> [Element] {
    var first = takeFirst(most) { $0[keyPath: list].count }
    let excess = first.reduce(-most) { $0 + $1[keyPath: list].count }
    guard excess > 0, var rest = first.popLast() else { return first }
    var last = rest
    last[keyPath: list].removeLast(excess)
    rest[keyPath: list].removeFirst(last[keyPath: list].count)
    insert(rest, at: 0)
    return first + [last]
  }
}
