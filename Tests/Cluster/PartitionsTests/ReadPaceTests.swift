import Primitives
import Testing

@testable import Partitions

@Suite struct ReadPaceTests {
  /// The microseconds of rest after a second of portions. Before, writes took 1,000; meanwhile they take `write`.
  private func rest(write: Int64?, bytes: Int = 1_000_000) -> Int64 {
    var (pace, now) = (ReadPace(), Instant.zero + .seconds(1))
    for _ in 0..<20 { pace.noteWrite(took: .milliseconds(1), at: now) }
    for step in 1...1000 {
      now = now + .milliseconds(1)
      pace.notePortion(bytes, took: .microseconds(100), written: write == nil ? 0 : step, at: now)
      if let write { pace.noteWrite(took: .microseconds(write), at: now) }
    }
    return max(0, (pace.restsUntil - now).nanoseconds / 1000)
  }

  @Test func withoutWritersThereIsNoRest() { #expect(rest(write: nil) == 0) }

  @Test func portionsAreSmallOnlyBesideWriters() {
    var pace = ReadPace()
    let start = Instant.zero + .seconds(1)
    let later = start + .seconds(1)
    pace.notePortion(1, took: .zero, written: 10, at: start)
    #expect(pace.portion(written: 10, at: start) == 500_000)
    pace.notePortion(1, took: .zero, written: 10, at: later)
    #expect(pace.portion(written: 10, at: later) == 2_000_000)
    #expect(pace.portion(written: 11, at: later) == 500_001)
  }

  @Test func writersThatAreNotDelayedOnlyKeepTheirShareOfTheLoop() { #expect(rest(write: 1000) == 300) }

  @Test func restsGrowWithTheDelayAndThePortion() {
    #expect(rest(write: 1250) == 2000)
    #expect(rest(write: 1250, bytes: 500_000) == 1000)
  }

  @Test func readersAdvanceHoweverSlowWritesAre() { #expect(rest(write: 5_000_000, bytes: 4_000_000) == 4000) }
}
