import Primitives

/// Plans where replicas and leaders should be. In this order, it
///
/// 1. empties the brokers that are draining,
/// 2. spreads each partition over as many racks as it can have, and then over the machines,
/// 3. relieves crowded disks,
/// 4. evens out the brokers' replicas by number, bytes and traffic,
/// 5. evens out their leaderships by number and traffic, which copies nothing.
///
/// Steps 4 and 5 begin if a broker is 10 % from the mean in one of these, and aim at 3 %. Each of their moves lowers the
/// sum of the squared loads, so they end. Only the result counts: a replica that moves twice in the model is copied
/// once.
struct BalancePlanner: Sendable {
  enum Step: Int, CaseIterable { case drains, racks, disks, replicas, leaders, done }

  private(set) var placement: Placement
  private(set) var step = Step.drains
  /// A partition that a draining broker cannot give away.
  private(set) var stranded: TopicIDPartition?
  private let lastStep: Step
  private let hasSeveralMachines: Bool
  /// The next partition in the steps that visit each once.
  private var cursor = 0
  private var hasBegun = false
  /// The loads, as broker and dimension, for which no move was found.
  private var stuck: Set<SIMD2<Int>> = []
  private var hasMovedSinceStuck = false
  private var work = 0

  private static let (trigger, aim) = (0.1, 0.03)
  /// A move must be clearly worth it. Otherwise the noise in the traffic would send replicas back and forth.
  private static var margin: Double {
    if flaw("moves need no gain") { return -1 }
    return 1.3
  }

  init(_ placement: Placement, upTo lastStep: Step) {
    self.placement = placement
    self.lastStep = lastStep
    hasSeveralMachines = Set(placement.brokers.map(\.machine)).count > 1
    self.placement.weigh()
  }

  /// Plans for some milliseconds.
  mutating func advance() {
    work = 0
    while step != .done, work < 100_000 {
      work += placement.brokers.count + 1
      guard !continueStep() else { continue }
      step = step == lastStep ? .done : Step.allCases.first { $0.rawValue > step.rawValue } ?? .done
      cursor = 0
      hasBegun = false
      stuck = []
      hasMovedSinceStuck = false
    }
  }

  /// False if the step is complete.
  private mutating func continueStep() -> Bool {
    if step == .replicas || step == .leaders { return evenOut() }
    guard cursor < placement.partitions.count else { return false }
    let index = cursor
    let partition = placement.partitions[cursor]
    cursor += 1
    guard partition.canMove, step == .drains || !partition.isPinned else { return true }
    for source in partition.replicas.reversed() {
      switch step {
      case .drains: if placement.brokers[source].isRetiring { drain(index, from: source) }
      case .racks: spread(index, from: source)
      default: if placement.brokers[source].fullness() > Placement.crowdedDisk { relieve(source, of: index) }
      }
    }
    return true
  }

  // MARK: moves that are needed

  private mutating func drain(_ index: Int, from source: Int) {
    let target =
      lightest(for: index) { placement.allows(index, from: source, to: $0) }
      ?? lightest(for: index) { placement.fits(index, on: $0) && !placement.losesRack(index, from: source, to: $0) }
    if let target { return placement.move(index, from: source, to: target) }
    // A rack is given up only if none of its brokers stays.
    let racks = Set(placement.brokers.filter { !$0.isRetiring }.map(\.rack))
    guard racks.count < placement.partitions[index].replicas.count,
      !racks.contains(placement.brokers[source].rack),
      let other = lightest(for: index, among: { placement.fits(index, on: $0) })
    else {
      stranded = stranded ?? placement.partitions[index].id
      return
    }
    placement.move(index, from: source, to: other)
  }

  private mutating func spread(_ index: Int, from source: Int) {
    let now = placement.nearness(index, on: source, besides: source)
    guard now.inRack > 0 || (now.onMachine > 0 && hasSeveralMachines) else { return }
    let target = lightest(for: index) {
      placement.allows(index, from: source, to: $0) && placement.nearness(index, on: $0, besides: source) < now
    }
    if let target { placement.move(index, from: source, to: target) }
  }

  private mutating func relieve(_ source: Int, of index: Int) {
    let bytes = placement.partitions[index].bytes
    let target = lightest(for: index) {
      placement.allows(index, from: source, to: $0)
        && placement.brokers[$0].fullness(with: bytes) <= Placement.crowdedDisk - 0.05
    }
    if let target, bytes > 0 { placement.move(index, from: source, to: target) }
  }

  /// The broker on which the partition raises the sum of the squared loads least.
  private func lightest(for index: Int, among isAllowed: (Int) -> Bool) -> Int? {
    let weight = placement.partitions[index].weight
    return placement.brokers.indices.lazy.map { ($0, (placement.brokers[$0].load * weight).sum()) }
      .reduce(nil) { (best: (Int, Double)?, next) in next.1 < best?.1 ?? .infinity && isAllowed(next.0) ? next : best }?
      .0
  }

  // MARK: moves that even out

  private func excess(of broker: Int) -> Weight {
    step == .leaders
      ? placement.brokers[broker].leaderLoad - placement.leaderMean : placement.brokers[broker].load - placement.mean
  }

  /// Makes one move for the load that is furthest from the mean. False if nothing is left to do.
  private mutating func evenOut() -> Bool {
    let staying = placement.brokers.indices.filter { !placement.brokers[$0].isRetiring }
    var worst: (load: SIMD2<Int>, excess: Double)?
    for broker in staying {
      let excess = excess(of: broker)
      for dimension in 0..<3
      where abs(excess[dimension]) > abs(worst?.excess ?? 0) && !stuck.contains([broker, dimension]) {
        worst = ([broker, dimension], excess[dimension])
      }
    }
    guard let worst, abs(worst.excess) >= (hasBegun ? Self.aim : Self.trigger) else {
      // Later moves may have opened a way for those that were stuck.
      defer { (stuck, hasMovedSinceStuck) = ([], false) }
      return hasMovedSinceStuck
    }
    let broker = worst.load.x
    let dimension = worst.load.y
    let partners = staying.sorted {
      excess(of: $0)[dimension] * worst.excess < excess(of: $1)[dimension] * worst.excess
    }
    for partner in partners where partner != broker {
      let (source, target) = worst.excess > 0 ? (broker, partner) : (partner, broker)
      guard let index = bestMove(from: source, to: target, for: dimension) else { continue }
      if step == .leaders {
        placement.prefer(target, in: index)
      } else {
        placement.move(index, from: source, to: target)
      }
      hasBegun = true
      hasMovedSinceStuck = !stuck.isEmpty
      if flaw("moves need no gain") { return false }
      return true
    }
    // Two copies are worth it only for bytes, which have no noise, and only far from the mean.
    for partner in partners.prefix(4) where step == .replicas && dimension == 1 && abs(worst.excess) > Self.trigger / 2
    {
      let (source, target) = worst.excess > 0 ? (broker, partner) : (partner, broker)
      guard let (large, small) = bestSwap(from: source, to: target) else { continue }
      placement.move(large, from: source, to: target)
      placement.move(small, from: target, to: source)
      hasBegun = true
      hasMovedSinceStuck = !stuck.isEmpty
      return true
    }
    stuck.insert(worst.load)
    return true
  }

  /// If each partition is too large to move alone: the one to exchange for a smaller one of the target.
  private mutating func bestSwap(from source: Int, to target: Int) -> (large: Int, small: Int)? {
    let gap = excess(of: source) - excess(of: target)
    let returns = placement.brokers[target].partitions.prefix(64).filter { mayMove($0, from: target, to: source) }
    var best: (large: Int, small: Int, gain: Double)?
    for large in placement.brokers[source].partitions.prefix(64) where mayMove(large, from: source, to: target) {
      work += returns.count
      for small in returns {
        let weight = placement.partitions[large].weight - placement.partitions[small].weight
        let gain = (weight * (gap - weight * Self.margin)).sum()
        if gain > best?.gain ?? 0, weight.y > Self.aim / 2, weight.y * Self.margin < gap.y {
          best = (large, small, gain)
        }
      }
    }
    return best.map { ($0.large, $0.small) }
  }

  /// The partition whose move helps most, among those that narrow the gap in `dimension`. A topic's partitions get busy
  /// at the same time, so a move that gathers them counts less.
  private mutating func bestMove(from source: Int, to target: Int, for dimension: Int) -> Int? {
    let gap = excess(of: source) - excess(of: target)
    let candidates = placement.brokers[source].partitions
    // Among very many, the heaviest ones and a sample of the others are nearly always enough.
    for stride in candidates.count > 256 ? [candidates.count / 128, 1] : [1] {
      var best: (index: Int, gain: Double)?
      var place = 0
      while place < candidates.count {
        let index = candidates[place]
        place += place < 64 ? 1 : stride
        work += 1
        let weight = step == .leaders ? placement.partitions[index].leaderWeight : placement.partitions[index].weight
        let gain = (weight * (gap - weight * Self.margin)).sum()
        guard gain > best?.gain ?? 0, weight[dimension] > 0, weight[dimension] * Self.margin < gap[dimension],
          mayMove(index, from: source, to: target)
        else { continue }
        let worth = step == .leaders ? gain : gain * placement.evenness(ofMoving: index, from: source, to: target)
        if worth > best?.gain ?? 0 { best = (index, worth) }
      }
      if let best { return best.index }
    }
    return nil
  }

  private func mayMove(_ index: Int, from source: Int, to target: Int) -> Bool {
    let partition = placement.partitions[index]
    guard partition.canMove, !partition.isPinned else { return false }
    guard step == .leaders else { return placement.allows(index, from: source, to: target) }
    return partition.replicas[0] == source && partition.replicas.contains(target)
  }
}
