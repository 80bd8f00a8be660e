import Primitives
import Wire

/// A record of `__share_group_state`. A nil value is a tombstone.
package typealias StateRecord = (key: [UInt8], value: [UInt8]?)

/// The states that one partition of `__share_group_state` stores.
package struct ShareStates: Equatable, Sendable {
  package private(set) var all: [ShareKey: ShareState] = [:]
  /// Estimated memory. Bytes.
  package private(set) var heldBytes = 0

  package init() {}

  package subscript(key: ShareKey) -> ShareState? {
    get { all[key] }
    set {
      let old = if let newValue { all.updateValue(newValue, forKey: key) } else { all.removeValue(forKey: key) }
      heldBytes += Self.heldBytes(newValue) - Self.heldBytes(old)
    }
  }

  private static func heldBytes(_ state: ShareState?) -> Int {
    state.map { 200 + 24 * $0.ranges.count + $0.epochs.bytes } ?? 0
  }

  /// Applies a stored record, and returns its key. Nil for a record of an unknown type.
  @discardableResult
  package mutating func replay(_ record: StateRecord) throws(DecodeError) -> ShareKey? {
    let type = leadingInt16(record.key)
    guard type == ShareSnapshotKey.type || type == ShareUpdateKey.type else { return nil }
    let key = try ShareKey(encoded: record.key)
    guard let value = record.value else {
      self[key] = nil
      return key
    }
    if type == ShareSnapshotKey.type {
      self[key] = ShareState(try ShareSnapshotValue.decodeWithVersionPrefix(value))
      return key
    }
    // Without a state, its snapshot was pruned. Then a newer one follows.
    let update = try ShareUpdateValue.decodeWithVersionPrefix(value)
    self[key]?.apply(update)
    return key
  }
}

extension ShareState {
  fileprivate init(_ snapshot: ShareSnapshotValue) {
    self.init(stateEpoch: snapshot.stateEpoch, start: Offset(snapshot.startOffset))
    leaderEpoch = LeaderEpoch(snapshot.leaderEpoch)
    snapshotEpoch = snapshot.snapshotEpoch
    epochs = KnownEpochs(in: snapshot.unknownTags)
    merge(start: start, snapshot.stateBatches.compactMap(StoredRange.init))
  }

  fileprivate mutating func apply(_ update: ShareUpdateValue) {
    leaderEpoch = max(leaderEpoch, LeaderEpoch(update.leaderEpoch))
    merge(start: Offset(update.startOffset), update.stateBatches.compactMap(StoredRange.init))
  }

  /// The record that replaces all earlier ones of the key.
  package func snapshot(of key: ShareKey, wallClockMs: Int64) -> StateRecord {
    var value = ShareSnapshotValue()
    value.snapshotEpoch = snapshotEpoch
    value.stateEpoch = stateEpoch
    value.leaderEpoch = leaderEpoch.rawValue
    value.startOffset = start.rawValue
    value.deliveryCompleteCount = finishedCount
    value.createTimestamp = wallClockMs
    value.writeTimestamp = wallClockMs
    value.stateBatches = ranges.map(\.batch)
    epochs.write(into: &value.unknownTags)
    return (key.encoded(type: ShareSnapshotKey.type), value.encodedWithPrefix(0, version: 0))
  }

  /// The record that leads to this state. `changed` are the ranges that were merged into the one before.
  func update(of key: ShareKey, changed: [StoredRange]) -> StateRecord {
    var value = ShareUpdateValue()
    value.snapshotEpoch = snapshotEpoch
    value.leaderEpoch = leaderEpoch.rawValue
    value.startOffset = start.rawValue
    value.deliveryCompleteCount = finishedCount
    value.stateBatches = changed.map(\.batch)
    return (key.encoded(type: ShareUpdateKey.type), value.encodedWithPrefix(0, version: 0))
  }

  package static func tombstone(of key: ShareKey) -> StateRecord { (key.encoded(type: ShareSnapshotKey.type), nil) }
}
