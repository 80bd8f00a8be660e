import Coordination
import PartitionBench
import Primitives
import Testing

/// Adds up the numbers that it is sent, and answers with the sum when a number is replicated.
private struct Sum: Shard {
  var servingEpoch: LeaderEpoch?
  let isRestoring = false
  var nextDeadline: Instant?
  let heldBytes = 0
  var sum = 0
  var timers = 0
  private var waiting: [UInt64: UInt8] = [:]

  mutating func handle(_ event: ShardEvent<UInt8>, at time: ShardTime) -> [ShardEffect<Result<Int, ErrorCode>>] {
    switch event {
    case .load, .unload:
      defer { self = Sum() }
      return waiting.keys.sorted().map { .reply(token: $0, .failure(.notCoordinator)) }
    case .replay(let key, _, _, _): sum += Int(key[0])
    case .loaded(let epoch): (servingEpoch, nextDeadline) = (epoch, time.now + .seconds(5))
    case .request(let token, let number, _):
      guard servingEpoch != nil else { return [.reply(token: token, .failure(.coordinatorLoadInProgress))] }
      waiting[token] = number
      // 0 stands for a record that no batch can hold.
      return [.append(token: token, [([number], number == 0 ? [UInt8](repeating: 0, count: 2 << 20) : nil)])]
    case .appendResult(let token, let code):
      guard let number = waiting.removeValue(forKey: token) else { return [] }
      if code == .none { sum += Int(number) }
      return [.reply(token: token, code == .none ? .success(sum) : .failure(code))]
    case .topicsDeleted, .transactionEnded: break
    case .timer: (timers, nextDeadline) = (timers + 1, nil)
    }
    return []
  }
}

/// The coordinators' runtime, with a state machine that is not a group's.
@Suite final class ShardTests {
  private let bench: PartitionBench
  private let coordinator: Coordinator<Sum>
  private var answers: [Result<Int, ErrorCode>] = []

  init() throws {
    bench = try PartitionBench()
    coordinator = Coordinator(bench.partitions.data, of: "sum") { _ in Sum() }
    bench.partitions.observe("sums", with: coordinator)
    bench.create("sums", replicas: [1, 2])
  }

  private func add(_ number: UInt8) {
    bench.run { [self] in
      let isTaken = coordinator.ask(PartitionID(0), number) { [weak self] in self?.answers.append($0) }
      if !isTaken { answers.append(.failure(.notCoordinator)) }
    }
  }

  @Test func answersWaitForReplicationAndKeepTheirOrder() {
    add(2)
    add(3)
    #expect(answers.isEmpty)
    bench.catchUp(2)
    #expect(answers == [.success(2), .success(5)])
  }

  @Test func aShardEndsWithItsLeadership() {
    add(2)
    bench.elect(2)
    add(3)
    #expect(answers == [.failure(.notLeaderOrFollower), .failure(.notCoordinator)] && coordinator.partitions.isEmpty)
  }

  @Test func aNewLeaderServesOnlyWhenAllThatItReplayedIsCommitted() {
    add(2)
    bench.elect(2)
    bench.elect(1)
    answers = []
    add(3)
    bench.catchUp(2)
    add(4)
    bench.catchUp(2)
    #expect(answers == [.failure(.coordinatorLoadInProgress), .success(6)])
  }

  @Test func aBatchThatIsTooLargeIsNotWritten() {
    add(0)
    #expect(answers == [.failure(.messageTooLarge)] && bench.partition?.log.logEndOffset == .zero)
  }

  @Test func aShardGetsItsTimerOnce() {
    #expect(coordinator.read(PartitionID(0), \.timers) == 0)
    bench.world.run(for: .seconds(20))
    #expect(coordinator.read(PartitionID(0), \.timers) == 1)
  }
}
