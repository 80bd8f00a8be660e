import Controller

/// Requests that name many things. No request may block the loop for long. So the work is split over several turns of
/// the loop, and duplicates are handled once.
extension RequestContext {
  /// Calls `body` with the indices of each partition in `topics`, then `done`. Stops if the client disconnects.
  func eachPartition<Topic>(
    of topics: [Topic], count: @escaping (Topic) -> Int,
    _ body: @escaping (_ topic: Int, _ partition: Int) -> Void, then done: @escaping () -> Void
  ) {
    var (topic, partition) = (0, 0)
    session.loop.inTurns("partitions of a request") {
      while topic < topics.count, partition >= count(topics[topic]) { (topic, partition) = (topic + 1, 0) }
      guard topic < topics.count, !session.isEnded else { return false }
      body(topic, partition)
      partition += 1
      return true
    } then: {
      if !session.isEnded { done() }
    }
  }

  /// The same for a list without topics.
  func each<Item>(_ items: [Item], _ body: @escaping (Item) -> Void, then done: @escaping () -> Void) {
    var next = 0
    session.loop.inTurns("items of a request") {
      guard next < items.count, !session.isEnded else { return false }
      body(items[next])
      next += 1
      return true
    } then: {
      if !session.isEnded { done() }
    }
  }

  /// Refuses a request that names more than the controller handles in one turn. The response repeats all names, so
  /// another thread creates it.
  func refusesSize<Request: ControllerRequest>(of request: Request) -> Bool {
    guard request.itemCount > ControllerConfiguration.mostRecordsPerBatch else { return false }
    reply(of: request) { $0.refusedForItsSize() }
    return true
  }
}

extension Array {
  /// Removes elements whose key has appeared before.
  func once<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
    guard count > 1 else { return self }
    var seen: Set<Key> = []
    return filter { seen.insert(key($0)).inserted }
  }
}
