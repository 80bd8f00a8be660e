import CommitLog
import JSON
import LogStore
import Machine
import Metadata
import Partitions
import Primitives
import Redundancy
import Settings

/// Finds the topics that may have lost acknowledged records in a power loss.
///
/// A broker suspects a cut if it starts after an unclean stop, and the page cache is gone: the machine has booted, or
/// the disk was remounted. Where mounts have no id, the file of this watch shows a remount by being out of the cache.
/// If another replica has survived, the broker copies from it before it leads. So a topic is harmed only if the broker
/// leads it without that, and the topic did not sync, lacks records, or allows unclean elections. The first case goes
/// to the loss ledger, because no file shows what is missing.
final class PowerWatch {
  /// The content of the file.
  private struct Note: Equatable {
    var boot: String
    var mount: String?
    /// `log.flush.interval.messages` in the broker's file. The start after a cut may have another value.
    var flushMessages: Int
    /// The same before the cut, while it is open what the cut has done to some partitions.
    var flushMessagesAtCut: Int?
    var cutAt: Int64 = -1
    var harmedTopics: Set<String> = []
  }

  private let path: String
  private let files: any FileSystem
  private let loop: any Loop
  private let log: Logger
  private let timer: any Timer
  private let startedAt: Int64
  private var note: Note
  /// The replicas that have neither caught up nor led since the cut. Nil until the metadata is known.
  private var undecided: Set<TopicIDPartition>?
  /// The topics that did not use fsync at the cut. Known together with `undecided`.
  private var unsyncedTopics: Set<String> = []
  private var isJournalDamaged = false
  /// Logs that lack records which they are known to have had. If they sync, the disk or the journal has failed them.
  var shortenedLogs: Set<TopicPartition> = []

  init(_ directory: NodeDirectory, on machine: Machine) {
    let path = directory.configuration.logDirectory + "/" + LogDirectory.powerFile
    self.path = path
    files = directory.files
    loop = machine.data
    log = directory.log
    startedAt = machine.data.wallClock
    let wasOnDiskOnly = machine.files.load(0..<1, of: path)
    let last = Self.note(in: (try? directory.files.contents(of: path)) ?? [])
    note = Note(
      boot: machine.boot ?? "", mount: machine.mount,
      flushMessages: directory.configuration.sources.integer(.logFlushIntervalMessages),
      flushMessagesAtCut: last?.flushMessagesAtCut, cutAt: last?.cutAt ?? -1)
    // Without use, the system would drop the file from its cache, and a killed process would look like a power loss.
    timer = machine.data.timer { [loop = machine.data, disk = machine.files] in
      let parcel = Parcel(disk)
      loop.offload {
        _ = parcel.open().load(0..<1, of: path)
      } then: {
      }
    }
    timer.start(after: .seconds(10), every: .seconds(10))
    if let last, directory.cleanEpoch == nil {
      if isRecent { note.harmedTopics = last.harmedTopics }
      // The cache is weaker evidence: eviction loses nothing, and any reader can load the file again after a remount.
      let wasRemounted = note.mount != nil && last.mount != nil ? note.mount != last.mount : wasOnDiskOnly
      if wasRemounted || last.boot != note.boot {
        note.flushMessagesAtCut = max(last.flushMessages, last.flushMessagesAtCut ?? 1)
      }
    }
    if note != last { store() }
  }

  func close() { timer.close() }

  /// If there was a cut, it may also have harmed the topics that sync.
  func journalWasDamaged() {
    guard note.flushMessagesAtCut != nil else { return }
    isJournalDamaged = true
    note.flushMessagesAtCut = .max
    store()
  }

  func report(_ cluster: ClusterView) -> PowerReport {
    var report = PowerReport()
    report.boot = note.boot
    report.syncsByDefault = cluster.settings.integer(.logFlushIntervalMessages) == 1
    if isRecent {
      report.cutAt = note.cutAt
      report.harmedTopics = note.harmedTopics.sorted()
    }
    return report
  }

  func metadataChanged(_ partitions: HostedPartitions) {
    let cluster = partitions.data.cluster
    let ledger = partitions.data.storage.losses
    guard let flushMessages = note.flushMessagesAtCut, cluster.knowsThisStart else { return }
    var harmed: Set<String> = []
    let open = (undecided ?? endangeredReplicas(cluster, flushMessages: flushMessages)).filter { id in
      guard let partition = cluster.partition(id), partition.replicas.contains(cluster.nodeID) else { return false }
      guard partition.leader == cluster.nodeID else { return !partition.isr.contains(cluster.nodeID) }
      guard let topic = cluster.topic(id.topic)?.name else { return false }
      harmed.insert(topic)
      // Replay has recorded a corrupt journal, and a mirror fetches its records again.
      if unsyncedTopics.contains(topic), !isJournalDamaged, partitions[id]?.isMirror != true {
        let name = TopicPartition(topic, id.partition)
        ledger.recordSoon(DataLoss(.power, name, Offset.zero..<Offset.zero, at: startedAt))
      }
      return false
    }
    undecided = open
    let before = note
    if let first = harmed.subtracting(note.harmedTopics).min() {
      log.warn(
        "acknowledged records may be lost: they were not fsynced, and no replica has kept its page cache",
        "topics=\(harmed.count) first=\(first)")
    }
    if !harmed.isEmpty {
      note.harmedTopics.formUnion(harmed)
      note.cutAt = startedAt
    }
    // The file is the only evidence until the ledger is durable.
    if open.isEmpty, (try? ledger.flush()) != nil { note.flushMessagesAtCut = nil }
    if note != before { store() }
  }

  private var isRecent: Bool { loop.wallClock.subtracting(clamping: note.cutAt) < PowerReport.noticeDays * 86_400_000 }

  private func endangeredReplicas(_ cluster: ClusterView, flushMessages: Int) -> Set<TopicIDPartition> {
    let image = cluster.image
    let sources = image.settings(of: cluster.nodeID, file: [Setting.logFlushIntervalMessages.name: "\(flushMessages)"])
    var syncs: [String: Bool] = [:]
    for topic in image.topics.values {
      let own = isJournalDamaged ? nil : image.configs[.topic(topic.name)]?[TopicSettings.flushMessages.name]
      syncs[topic.name] = sources.found(TopicSettings.flushMessages, ofTopic: own).first?.value.number == 1
    }
    let unclean = syncs.keys.filter {
      let own = image.setting(TopicSettings.uncleanLeaderElectionEnable, ofTopic: $0)
      return (own ?? cluster.settings.value(.uncleanLeaderElectionEnable))?.flag == true
    }
    unsyncedTopics = Set(PowerReport.unsyncedTopics(syncs))
    let topics = unsyncedTopics.union(unclean).compactMap { cluster.topic(named: $0) }
    let whole = topics.flatMap { topic in
      topic.partitions.indices.map { TopicIDPartition(topic.id, PartitionID(Int32($0))) }
    }
    let shortened = shortenedLogs.compactMap { name in
      image.topicID(name.topic).map { TopicIDPartition($0, name.partition) }
    }
    return Set(whole + shortened)
  }

  // MARK: The file

  /// Nil if the file is missing or damaged. Then nothing is known about the last run.
  private static func note(in bytes: [UInt8]) -> Note? {
    guard let json = try? JSON(parsing: String(decoding: bytes, as: UTF8.self)), let boot = json["boot"]?.string,
      let flushMessages = json["flush_messages"]?.string.flatMap({ Int($0) })
    else { return nil }
    return Note(
      boot: boot, mount: json["mount"]?.string, flushMessages: flushMessages,
      flushMessagesAtCut: json["flush_messages_at_cut"]?.string.flatMap { Int($0) },
      cutAt: Int64(json["cut_at"]?.integer ?? -1),
      harmedTopics: Set(json["harmed_topics"]?.array?.compactMap(\.string) ?? []))
  }

  private func store() {
    let json: JSON = [
      "boot": .string(note.boot), "flush_messages": .string("\(note.flushMessages)"),
      "mount": note.mount.map { .string($0) } ?? .null,
      "flush_messages_at_cut": note.flushMessagesAtCut.map { .string("\($0)") } ?? .null,
      "cut_at": .integer(Int(note.cutAt)), "harmed_topics": .array(note.harmedTopics.sorted().map { .string($0) }),
    ]
    do throws(FileError) { try files.replace(path, with: Array(json.text().utf8), durable: true) } catch {
      log.warn("a power failure may go unreported", "reason=\"\(error)\"")
    }
  }
}
