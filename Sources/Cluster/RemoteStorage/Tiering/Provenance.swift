import Histories
import Primitives

/// What a manifest knows about where its records and objects come from.
struct Provenance: Equatable, Sendable {
  /// A leader that has uploaded the records from an offset on. Its lineage also has all earlier ones.
  struct Author: Equatable, Sendable {
    let stamp: Stamp
    /// `.none` if it only vouches for the earlier records.
    let epoch: LeaderEpoch
    let from: Offset
  }

  /// The stamp of the manifest's last write. A stored manifest may lack it.
  var stamp: Stamp?
  /// In the order of their offsets.
  var authors: [Author] = []
  /// The epoch since which each manifest was made from the one before. A remote segment of an earlier leader may belong
  /// to a manifest that is lost. Nil until a leader has written this one.
  var unbrokenSince: LeaderEpoch?
  /// Why remote segments were last quarantined.
  var asideReason = AsideReason.lost
}

/// Why a manifest keeps remote segments that are not a part of the log.
package enum AsideReason: Int64, Sendable {
  /// All replicas have lost their records.
  case lost
  /// A mirror has discarded them.
  case discarded
  /// They are the log of a lineage that the operator has abandoned.
  case otherHistory
  /// No manifest lists them.
  case unexplained
}

/// The stored form is a list of numbers, which may be empty.
extension Provenance {
  var numbers: [Int64] {
    let since = unbrokenSince.map { Int64($0.rawValue) } ?? Int64.min
    var all: [Int64] = [asideReason.rawValue, since, stamp == nil ? 0 : 1]
    all += stamp?.numbers ?? []
    all.append(Int64(authors.count))
    for author in authors {
      all += author.stamp.numbers
      all += [Int64(author.epoch.rawValue), author.from.rawValue]
    }
    return all
  }

  init(numbers: [Int64]) {
    self.init()
    var rest = numbers[...]
    func next() -> Int64 { rest.popFirst() ?? 0 }
    func nextStamp() -> Stamp { Stamp(term: UInt64(bitPattern: next()), end: Offset(next()), choice: next()) }
    asideReason = AsideReason(rawValue: next()) ?? .unexplained
    let since = next()
    unbrokenSince = since == .min ? nil : LeaderEpoch(Int32(clamping: since))
    stamp = next() == 0 ? nil : nextStamp()
    let count = next()
    while authors.count < count, !rest.isEmpty {
      authors.append(Author(stamp: nextStamp(), epoch: LeaderEpoch(Int32(clamping: next())), from: Offset(next())))
    }
  }
}

extension Stamp {
  fileprivate var numbers: [Int64] { [Int64(bitPattern: term), end.rawValue, choice] }
}
