import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Settings
import Wire

/// Lets a cluster follow although it has records that its source lacks. They are saved before they are given up.
struct MirrorRejoin {
  struct Outcome {
    var isFollowing: Bool
    var json: JSON
    var lines: [String]
  }

  static let mendable: Set<MirrorReport.Trouble> = [.diverged, .overtaken, .replaced, .compacted]

  let session: MirrorSession
  private var admin: MirrorAdmin { session.admin }

  func run(_ others: MirrorCreation.Others, file: String, discards: Bool) async throws -> Outcome {
    let (status, strangers) = (try await settled(), others.strangers)
    let stopped = status.partitions.filter { $0.trouble.map(Self.mendable.contains) ?? false }
    var ranges = Dictionary(stopped.map { ($0.place, min(max(0, $0.ownFrom), $0.logEnd)..<$0.logEnd) }) { $1 }
    for (place, end) in try await ends(ofFenced: strangers) { ranges[place] = 0..<end }
    let saved = try await DivergedRecords.save(ranges, from: admin, to: file)

    let isFollowing = discards || saved.count == 0
    var lines =
      saved.count == 0 ? [] : ["\(MirrorSession.count(saved.count, "record")) exist only here. Saved to \(saved.path)."]
    if let path = saved.deletionsPath {
      lines.append(
        "Among them: \(MirrorSession.count(saved.deletions, "deletion")), which the source has not made. See \(path).")
    }
    if isFollowing {
      lines += try await discard(stopped, strangers, hasRecords: saved.count > 0)
      lines.append((saved.count > 0 ? "Discarded. " : "") + "This cluster follows \(status.servers).")
    } else {
      lines.append(
        "The topics are read-only now. To give up these records and follow, repeat the command with --discard.")
    }
    if !others.local.isEmpty {
      lines.append("The source lacks these topics, so they stay as they are: \(MirrorSession.list(others.local)).")
    }
    let json: JSON = [
      "following": isFollowing.json, "localTopics": others.local.json, "savedRecords": saved.count.json,
      "file": saved.count == 0 ? .null : saved.path.json,
      "deletions": saved.deletions.json, "deletionsFile": saved.deletionsPath.json,
    ]
    return Outcome(isFollowing: isFollowing, json: json, lines: lines)
  }

  /// Waits until every leader has compared its log with the source's.
  private func settled() async throws -> MirrorStatus {
    try await session.wait { status in
      guard !status.state.isEmpty, status.partitions.count >= status.partitionCount else {
        return "a partition has no leader"
      }
      // Only committed records can be read.
      let open = status.partitions.first { $0.trouble == nil ? !$0.isVerified : $0.highWatermark < $0.logEnd }
      return open.map { "\($0.place) is being compared with the source" }
    }
  }

  private func ends(ofFenced topics: [String]) async throws -> [TopicPartition: Int64] {
    var ends: [TopicPartition: Int64]?
    guard !topics.isEmpty else { return [:] }
    _ = try await session.wait { _ in
      let state = try await admin.state(ofTopics: topics)
      guard try await SourceFence.mark(session.name).isKnown(on: topics, admin, state) else {
        return "a broker still takes writes"
      }
      ends = try await admin.logEnds(of: state.topics, in: state)
      return ends == nil ? "a partition has no leader" : nil
    }
    return ends ?? [:]
  }

  /// Returns sentences about what the operator should know.
  private func discard(_ stopped: [MirrorReport.Partition], _ strangers: [String], hasRecords: Bool) async throws
    -> [String]
  {
    var marks = try await admin.marks(ofTopics: Set(stopped.map(\.topic)).sorted())
    var anew = Set(strangers)
    for (name, rows) in Dictionary(grouping: stopped, by: \.topic) {
      let policy = try await admin.nodes.call { broker throws(BrokerError) in
        try await Admin(broker).settings(ofTopic: name)
      }
      .first { $0.name == TopicSettings.cleanupPolicy.name }
      // The cleaner may have removed values because of records that are given up now.
      if hasRecords && policy?.value.contains("compact") == true || rows.contains(where: { $0.resumeAt < 0 }) {
        anew.insert(name)
      }
      for row in rows {
        let offset = Offset(row.resumeAt)
        marks[name]?.cuts[row.place.partition] =
          row.trouble == .overtaken ? .restart(at: offset) : .tail(from: offset, lastEpoch: LeaderEpoch(row.lastEpoch))
      }
    }
    let cut = stopped.filter { !anew.contains($0.topic) && $0.trouble == .diverged }
    let notes = try await rewindGroups(to: Dictionary(cut.map { ($0.place, $0.resumeAt) }) { $1 })
    try await admin.set(marks.filter { !anew.contains($0.key) }.map { ($0, $1) })
    for name in anew.sorted() {
      try await admin.nodes.call { broker throws(BrokerError) in try await Admin(broker).deleteTopic(name) }
    }
    let began = WallClock.milliseconds
    _ = try await session.wait { status in
      guard status.topicsCopiedAt ?? -1 >= began else { return status.troubles.first ?? "topics are being created" }
      let row = status.partitions.first { $0.trouble.map(Self.mendable.contains) ?? false }
      return row.map { "\($0.place) \($0.trouble?.explanation ?? "")" }
    }
    return notes + (anew.isEmpty ? [] : ["These topics are copied anew: \(MirrorSession.list(anew.sorted()))."])
  }

  /// A group that stayed behind a fork would skip the source's records there.
  private func rewindGroups(to forks: [TopicPartition: Int64]) async throws -> [String] {
    guard !forks.isEmpty else { return [] }
    let local = try await admin.nodes.call { Admin($0) }
    var running: [String] = []
    for group in try await local.groups() {
      let offsets: [(partition: TopicPartition, offset: Int64)] = try await local.group(group.id).positions.compactMap {
        position in
        let place = TopicPartition(position.topic, PartitionID(position.partition))
        return forks[place].flatMap { position.committed > $0 ? (place, $0) : nil }
      }
      guard !offsets.isEmpty else { continue }
      do throws(BrokerError) { try await local.commitOffsets(of: group.id, offsets) } catch { running.append(group.id) }
    }
    return running.isEmpty
      ? [] : ["These groups have read discarded records, and still run: \(MirrorSession.list(running))."]
  }
}
