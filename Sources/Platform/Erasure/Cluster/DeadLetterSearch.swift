import ClusterQueries
import Primitives
import Records
import Settings

/// Finds dead letters that get or have copies of the platform's records. No erasure reaches those.
struct DeadLetterSearch {
  let topics: ErasureTopics

  /// Throws an `ErasureRefusal` if there are such letters.
  ///
  /// - Parameter ignored: groups that need not be visible. If they are, they count like the others.
  func check(_ cluster: ErasedCluster, ignored: [String]) throws {
    for name in try cluster.ask(about: .allTopics, { try letterTopics($0, ignored: ignored) }) {
      guard let source = try copiedTopic(in: name, of: cluster) else { continue }
      throw ErasureRefusal(
        description: "the topic \(name) has dead letters with copies of records of \(source), where erased words would "
          + "stay. Delete \(name), create it anew, and erase again")
    }
  }

  /// The topics that may have letters about the platform's records. Throws while a group copies records into one.
  private func letterTopics(_ access: ClusterAccess, ignored: [String]) throws -> [String] {
    var named: Set<String> = []
    var others: [(group: String, topics: Set<String>)] = []
    for group in try access.coordinators.shareGroups() where group.offsets != nil || !ignored.contains(group.id) {
      _ = try group.requireOffsets()
      let subscribed = try access.coordinators.topics(ofShareGroup: group)
      guard let read = subscribed.intersection(topics.names).min() else {
        others.append((group.id, subscribed))
        continue
      }
      let settings = try access.catalog.settings(of: .group(group.id))
      let name = settings[GroupSettings.deadLetterTopic.name] ?? ""
      named.insert(name)
      let copies = GroupSettings.deadLetterCopiesRecord
      guard settings[copies.name].flatMap(copies.usable)?.flag == true else { continue }
      let target = name.isEmpty ? "its topic for dead letters" : "the topic \(name)"
      throw ErasureRefusal(
        description: "the share group \(group.id.debugDescription) copies records of \(read) to \(target), where "
          + "erased words would stay. Set \(copies.name)=false with `streamsocial groups config`. Then delete "
          + "\(target), create it anew, and erase again")
    }
    // A group that reads a dead-letter topic may have one of its own.
    while let next = others.firstIndex(where: { !$0.topics.isDisjoint(with: named) }) {
      let settings = try access.catalog.settings(of: .group(others.remove(at: next).group))
      named.insert(settings[GroupSettings.deadLetterTopic.name] ?? "")
    }
    // A group may have been deleted, or may have got another topic. The brokers may ask for any prefix, or for none.
    let all = access.metadata.topics.keys.sorted()
    let consenting = try access.catalog.topicsForDeadLetters(among: all)
    return all.filter { named.contains($0) || consenting.contains($0) }
  }

  /// One of the platform's topics, if a letter in this topic has the key or the value of one of its records.
  private func copiedTopic(in name: String, of cluster: ErasedCluster) throws -> String? {
    for (place, end) in try cluster.ask(about: .topics([name]), { try $0.logs.ends(of: $0.metadata.allPartitions) })
      .sorted(by: { $0.key < $1.key })
    {
      var next: Int64 = 0
      var logStart: Int64 = 0
      while next < end {
        let piece = try cluster.ask(about: .topics([name])) { access in
          logStart = try access.logs.starts(of: [place])[place] ?? 0
          return try access.logs.fetch([place: max(next, logStart)])[place]
        }
        if let source = try piece?.withBatches({ try copiedTopic(in: $0, from: logStart) }) { return source }
        guard let reached = piece?.end, reached > next else { break }
        next = reached
      }
    }
    return nil
  }

  private func copiedTopic(in batches: [FetchedBatches.Batch], from start: Int64) throws -> String? {
    for batch in batches where !batch.header.isControl {
      var records = try RecordIterator(batch: batch.bytes)
      while let record = try records.next() {
        guard record.offset >= Offset(start), record.key != nil || record.value != nil else { continue }
        // Each hop through a dead-letter topic adds such a header.
        for header in try record.headers() where header.key.elementsEqual("__dlq.errors.topic".utf8) {
          guard let source = header.value.map({ String(decoding: $0, as: UTF8.self) }) else { continue }
          if topics.names.contains(source) { return source }
        }
      }
    }
    return nil
  }
}
