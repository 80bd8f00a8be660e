import Primitives

/// Code that reads bytes from outside, with real input to start from.
///
/// It must return a value or a typed error. A trap, a broken invariant or unlimited memory is a bug.
public struct HostileTarget: Sendable {
  public let name: String
  /// Names and ids that the target knows.
  public var names: [String] = []
  public var ids: [UUID128] = []
  public let seeds: @Sendable () throws -> [Seed]
  public let read: @Sendable ([UInt8]) -> Void

  public static let all: [HostileTarget] = [
    messages, requests, controller, quorum, groups, transactionRecords,
    batches, partitionLog, metadataRecords, metadataSnapshot,
    groupRecords, directory, settings,
  ]

  public static func named(_ name: String) -> HostileTarget? { all.first { $0.name == name } }

  /// Reads `count` changed inputs. The same seed gives the same inputs.
  ///
  /// - Parameter before: gets each input before it is read, because reading it may trap.
  public func run(count: Int, seed: UInt64, before: (Int, [UInt8]) -> Void) throws {
    let seeds = try seeds()
    var mutator = Mutator(random: RandomSource(seed: seed).stream(name), names: names, ids: ids)
    for number in 0..<count {
      let input = input(from: seeds, &mutator)
      before(number, input)
      read(input)
    }
  }

  /// One or several changed seeds, because a target may read several requests.
  private func input(from seeds: [Seed], _ mutator: inout Mutator) -> [UInt8] {
    if mutator.random.chance(0.02) {
      return (0..<Int.random(in: 0...200, using: &mutator.random)).map { _ in
        UInt8.random(in: 0...255, using: &mutator.random)
      }
    }
    var bytes: [UInt8] = []
    for _ in 0..<(mutator.random.chance(0.5) ? 1 : Int.random(in: 1...6, using: &mutator.random)) {
      guard let seed = seeds.randomElement(using: &mutator.random) else { break }
      bytes += mutator.mutate(seed, others: seeds)
    }
    return bytes
  }
}
