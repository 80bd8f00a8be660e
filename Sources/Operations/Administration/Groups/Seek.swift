import CommandLineTool
import KafkaClient
import Primitives

/// An offset reset: which partitions of a group move, and where to.
package struct Seek: Sendable {
  package enum Target: Sendable {
    case place(OffsetRange.Place)
    /// From the committed offset.
    case shift(Int64)
    case offsets([TopicPartition: Int64])
    /// Past the record at this offset, which must be the group's oldest unread one.
    case past(Int64)
  }

  /// Without partitions, the whole topic.
  package typealias Choice = (topic: String, partitions: [Int32])

  package enum Scope: Sendable {
    /// The partitions for which the group has offsets, in one topic or in all.
    case committed(topic: String?)
    case named([Choice])
  }

  package let group: String
  package let target: Target
  private let scope: Scope

  package init(group: String, _ scope: Scope, to target: Target) {
    self.group = group
    self.scope = scope
    self.target = target
  }

  /// The group's present state. Nil if there is no such group, and this reset can create it.
  package func describeGroup(_ admin: Admin, timeout: Duration) async throws -> GroupDescription? {
    do throws(BrokerError) { return try await admin.group(group, timeout: timeout) } catch {
      guard case .refused(code: .groupIdNotFound, _) = error else { throw error }
      guard case .named = scope else { throw SeekError.noGroup(group) }
      if case .shift = target { throw SeekError.noGroup(group) }
      return nil
    }
  }

  /// Finds the new offsets, each within its log, and changes nothing.
  package func plan(for described: GroupDescription?, _ admin: Admin, timeout: Duration) async throws -> SeekPlan {
    var before: [TopicPartition: Int64] = [:]
    for position in described?.positions ?? [] { before[position.topicPartition] = position.committed }
    let begun = Array(before.keys) + (described?.partitionsWithoutStart ?? [])
    let places = try await partitions(begun: begun, admin, timeout: timeout)
    guard !places.isEmpty else { throw SeekError.noOffsets(group) }
    if case .shift = target, let place = places.first(where: { before[$0] == nil }) {
      throw SeekError.nothingToShift(place)
    }
    if case .past(let offset) = target {
      for place in places { try requireNext(offset, in: place, of: described) }
    }

    let starts = try await admin.offsets(of: places, at: .earliest, timeout: timeout)
    let ends = try await admin.offsets(of: places, at: .latest, timeout: timeout)
    var times: [TopicPartition: Int64] = [:]
    if case .place(.time(let time)) = target {
      times = try await admin.offsets(of: places, at: .time(time), timeout: timeout)
    }
    let changes = try places.map { place -> SeekPlan.Change in
      guard let start = starts[place], let end = ends[place] else { throw BrokerError.unknownOffsets(of: place) }
      let wanted: Int64? =
        switch target {
        case .place(let wanted): wanted.offset(start: start, end: end, atTime: times[place])
        case .shift(let count): before[place]?.adding(clamping: count)
        case .offsets(let offsets): offsets[place]
        case .past(let offset): offset.adding(clamping: 1)
        }
      guard let wanted else { throw BrokerError.unknownOffsets(of: place) }
      return SeekPlan.Change(partition: place, before: before[place], after: min(max(wanted, start), end))
    }
    return SeekPlan(group: group, described: described, changes: changes)
  }

  private func partitions(begun: [TopicPartition], _ admin: Admin, timeout: Duration) async throws -> [TopicPartition] {
    switch scope {
    case .committed(let topic):
      return begun.filter { topic == nil || $0.topic == topic }.sorted()
    case .named(let choices):
      var result: Set<TopicPartition> = []
      for (name, chosen) in choices {
        for topic in try await admin.topics(named: [name], timeout: timeout) {
          result.formUnion(try topic.places(chosen))
        }
      }
      return result.sorted()
    }
  }

  private func requireNext(_ offset: Int64, in place: TopicPartition, of described: GroupDescription?) throws {
    guard let backlog = described?.positions.first(where: { $0.topicPartition == place })?.backlog else {
      throw BrokerError.unknownOffsets(of: place)
    }
    guard backlog.next == offset, backlog.lag > 0 else { throw SeekError.hasMoved(group, place, next: backlog.next) }
  }
}

extension GroupDescription.Position {
  package var topicPartition: TopicPartition { TopicPartition(topic, PartitionID(partition)) }
}
