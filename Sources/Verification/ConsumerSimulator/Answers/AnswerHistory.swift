import Checker
import Feeds
import Primitives
import Sinks
import Social

/// People write, consumers lag, devices come and go, and their gateway restarts. The pages and streams are compared
/// with the checker's all the time.
final class AnswerHistory {
  private let results: LaggingResults
  private let devices: [SimulatedDevice]
  private var random: RandomSource
  private var people: Neighbours
  private var ring = EventRing(partitions: SimulatedDevice.numbers.count)
  private(set) var story: [String] = []

  init(seed: UInt64, usesDatabase: Bool) throws {
    let results = try LaggingResults(usesDatabase: usesDatabase)
    self.results = results
    devices = [
      SimulatedDevice(1, isHome: true, results), SimulatedDevice(2, isHome: true, results),
      SimulatedDevice(3, isHome: false, results),
    ]
    random = RandomSource(seed: seed).stream("answers")
    people = Neighbours(seed: seed)
  }

  private func pick<Element>(_ list: [Element]) -> Element { list[Int(random.next() % UInt64(list.count))] }

  /// Throws the first broken promise.
  func run() throws {
    startGateway()
    for device in devices { try device.connect(to: &ring) }
    for _ in 0..<140 {
      write()
      try results.advance(pick(LaggingResults.sinks), pick(LaggingResults.partitions), by: pick([1, 2, 8]))
      try stream()
      if random.chance(0.05) { try readPages(as: pick([1, 2, 3, 4]), isCurrent: false) }
      if random.chance(0.015) { startGateway() }
    }
    story.append("all consumers catch up")
    try results.catchUp(LaggingResults.sinks)
    for viewer: UserID? in [nil, 1, 2, 3, 4] { try readPages(as: viewer, isCurrent: true) }
  }

  private func startGateway() {
    story.append("the gateway starts")
    ring = EventRing(partitions: SimulatedDevice.numbers.count)
    for (number, name) in SimulatedDevice.numbers.names.enumerated() {
      ring.began(number, at: results.log.end(name), now: people.now)
    }
    for device in devices { device.leave() }
  }

  private func write() {
    let event = people.act()
    let partition = PartitionName(.userActions, event.partition(MemoryLog.counts))
    let value = Array(event.json.dropLast()) + Array(",\"\(SimulatedDevice.secretField)\":1}".utf8)
    let record = results.append(value, at: people.now, to: partition)
    ring.append(SimulatedDevice.entry(record, partition), now: people.now)
    story.append("\(partition)@\(record.offset) " + String(decoding: event.json, as: UTF8.self))
  }

  private func stream() throws {
    let answers = results.whole
    for (number, device) in devices.enumerated() {
      if random.chance(device.isAway ? 0.15 : 0.03) {
        story.append("the device of \(number + 1) \(device.isAway ? "returns" : "leaves")")
        if device.isAway { try device.connect(to: &ring) } else { device.leave() }
      }
      try device.read(&ring, answers, isPatient: random.chance(0.5))
    }
  }

  private func readPages(as viewer: UserID?, isCurrent: Bool) throws {
    let expected = results.applied.asked(by: viewer?.description)
    let check = PageCheck(feeds: results.reader.feeds, expected: expected, viewer: viewer, limit: pick([2, 5, 50]))
    try check.run(about: pick(Neighbours.users), threads: (0..<3).map { _ in pick(people.posts) }, isCurrent: isCurrent)
  }
}
