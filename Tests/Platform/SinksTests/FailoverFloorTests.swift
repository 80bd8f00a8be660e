import Libc
import PostgresResults
import Sinks
import Social
import Testing

private func offsets(_ next: Int64) -> FailoverFloor.Offsets { [PartitionName(.userActions, 0): next] }

@Suite struct FailoverFloorTests {
  private func current(_ floor: FailoverFloor) async -> FailoverFloor.Offsets? {
    await withCheckedContinuation { reader in
      _ = startThread { reader.resume(returning: floor.current(from: offsets(0))) }
    }
  }

  @Test func eachReaderGetsANewSearchAndAFailedOneIsRetried() async {
    let floor = FailoverFloor(timeout: .seconds(600))
    let server = Task.detached {
      var searches: Int64 = 0
      await floor.serve { _ in
        searches += 1
        if searches == 2 { throw CancellationError() }
        return offsets(searches)
      }
    }
    defer { server.cancel() }
    #expect(await current(floor) == offsets(1))
    #expect(await current(floor) == offsets(3))
  }

  @Test func thereIsNoFloorWithoutTheLog() {
    #expect(FailoverFloor(timeout: .zero).current(from: offsets(0)) == nil)
  }
}
