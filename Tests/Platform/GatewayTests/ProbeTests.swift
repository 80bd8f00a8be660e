import Sinks
import Social
import Testing

@testable import Gateway

private let first = PartitionName(.userActions, 0)

private func progress(next: Int64, asides: Int64 = 0) -> [PartitionName: SocialReader.Progress] {
  [first: .init(next: next, time: 0, asides: asides, partitions: 1)]
}

@Suite struct ProbeCoreTests {
  private var core = ProbeCore()
  private var end: Int64 = 0

  /// Brokers store every probe at once. `timeline` has read up to `next`, or everything.
  private mutating func run(seconds: Int, next: Int64? = nil) {
    for _ in 0..<seconds {
      if let partition = core.tick(partitions: 1) {
        core.stored(at: LogPlace(partition, offset: end))
        end += 1
      }
      core.read(.timeline, progress(next: next ?? end), behind: nil)
    }
  }

  @Test mutating func probesAreRareAndPartitionsTakeTurns() {
    #expect(core.tick(partitions: nil) == nil)
    var written: [Int32] = []
    for _ in 0..<20 {
      guard let partition = core.tick(partitions: 3) else { continue }
      written.append(partition.partition)
      core.stored(at: LogPlace(partition, offset: 0))
    }
    #expect(written == [0, 1, 2, 0])
  }

  @Test mutating func writesFailUntilTheSamePartitionStoresAProbe() {
    #expect(core.tick(partitions: 3) == first)
    for _ in 0..<4 { #expect(core.tick(partitions: 3) == nil) }
    #expect(core.writeFailure == nil)
    #expect(core.tick(partitions: 3) == nil)
    #expect(core.writeFailure == "the brokers have not acknowledged a probe for 5 s")
    core.failed("timed out")
    #expect(core.tick(partitions: 3) == first)
    #expect(core.writeFailure == "timed out" && !core.isStandby)
    core.failed("refused", isStandby: true)
    #expect(core.isStandby)
    core.stored(at: LogPlace(first, offset: 0))
    #expect(core.writeFailure == nil && !core.isStandby)
  }

  @Test mutating func aConsumerThatStandsStillIsStaleWithoutAnyUser() {
    run(seconds: 5)
    run(seconds: 10, next: 1)
    #expect(core.results(of: .timeline) == .init(behindMilliseconds: 9000))
    run(seconds: 1, next: 1)
    #expect(core.results(of: .timeline) == .init(behindMilliseconds: 10_000, isStale: true))
    run(seconds: 1)
    #expect(core.results(of: .timeline).isCurrent)
  }

  @Test mutating func consumersGetTimeToStart() {
    run(seconds: 29, next: 0)
    #expect(core.results(of: .timeline).isCurrent)
    run(seconds: 1, next: 0)
    #expect(core.results(of: .timeline).isStale)
  }

  @Test mutating func oldEventsOfUsersMakeResultsStale() {
    run(seconds: 1)
    core.read(.timeline, progress(next: end), behind: 10_000)
    #expect(core.results(of: .timeline).isStale)
  }

  @Test mutating func probesThatTheLogHasLostAreNotAwaited() {
    end = 100
    run(seconds: 5, next: 0)
    end = 3
    run(seconds: 40)
    #expect(core.results(of: .timeline).isCurrent)
  }

  @Test mutating func oneFailedReadIsTolerated() {
    for failures in 1...3 {
      core.read(.timeline, nil, behind: nil)
      #expect(core.results(of: .timeline).isReadable == (failures < 3))
    }
  }
}

@Test func onlyNewAsidesCountAndEachOnce() {
  var watch = AsideWatch()
  let aside = SocialReader.Aside(partition: first, offset: 9, reason: "text: is missing")
  for sink in [Sink.timeline, .analytics] { watch.read(sink, progress(next: 5, asides: 4), aside: aside, at: 1) }
  #expect(watch.recent(at: 1) == nil)
  for sink in [Sink.timeline, .analytics] { watch.read(sink, progress(next: 10, asides: 6), aside: aside, at: 2) }
  #expect(watch.recent(at: 301)?.count == 2)
  #expect(watch.recent(at: 301)?.newest == aside)
  #expect(watch.recent(at: 302) == nil)
  watch.read(.timeline, progress(next: 11, asides: 7), aside: aside, at: 400)
  #expect(watch.recent(at: 400)?.count == 1)
}
