import BackupRounds
import CommitLog
import LogStore
import Machine
import MirrorLinks
import Partitions
import Peers
import Primitives
import Redundancy
import Secrets
import Security
import Settings
import Wire

/// DescribeLogDirs, versions 1–5: the sizes and lags of the partitions in this broker's only log directory.
final class LogsHandler {
  private let partitions: HostedPartitions
  private let logDirectory: String
  private let mirrors: Mirrors
  /// Nil without a bucket.
  weak var backup: BackupRounds?
  var power: PowerWatch?
  var refusals: PeerRefusals?
  var shares: ShareReporter?
  var store: (objects: any ObjectStore, address: String)?

  init(_ partitions: HostedPartitions, _ logDirectory: String, _ mirrors: Mirrors) {
    self.mirrors = mirrors
    self.partitions = partitions
    self.logDirectory = logDirectory
  }

  private var bucketReport: BucketReport? {
    guard var report = backup?.status, let store else { return nil }
    var facts = StoreReport()
    facts.address = store.address
    facts.keepsVersions = store.objects.keepsVersions
    report.store = facts
    return report
  }

  private var isBucketMissing: Bool {
    let cluster = partitions.data.cluster
    return !cluster.lineage.isEmpty && cluster.fileValues[Setting.remoteLogStorageSystemEnable.name] == nil
  }

  private var storageReport: StorageReport {
    let storage = partitions.data.storage
    var report = StorageReport()
    report.losses = storage.losses.replicated
    report.underRepair = partitions.all.flatMap(\.rangesUnderRepair).sorted { $0.name < $1.name }
    report.isDiskFull = storage.room.isFull
    return report
  }

  /// Includes the losses whose topic is unknown. Those of share groups would reveal the groups' names.
  private func lossResponse(for topic: String) -> DescribeLogDirsResponse {
    var report = StorageReport()
    report.losses.entries = partitions.data.storage.losses.replicated.lost.filter { loss in
      loss.group == nil && (loss.topic == topic || loss.topic.isEmpty)
    }
    var response = DescribeLogDirsResponse()
    response.storage = report
    return response
  }

  /// Returns the error, if there is one.
  private func acknowledge(_ losses: [LossSet.Version], _ context: RequestContext) -> ErrorCode? {
    guard !losses.isEmpty else { return nil }
    guard context.access?.allowsOnCluster(.alter) != false else { return .clusterAuthorizationFailed }
    do throws(LogError) { try partitions.data.storage.losses.acknowledge(losses) } catch { return .kafkaStorageError }
    partitions.data.log.info("data loss acknowledged", "ranges=\(losses.count)")
    return nil
  }

  /// Nil unless it is one of the requests between brokers.
  private func answerBroker(_ context: RequestContext, _ request: DescribeLogDirsRequest) -> DescribeLogDirsResponse? {
    let losses = request.replicatedLosses
    let read = request.unknownTags.replicaRead
    guard losses != nil || read != nil else { return nil }
    guard context.access?.allowsOnCluster(.clusterAction) != false else {
      return DescribeLogDirsResponse(.clusterAuthorizationFailed)
    }
    // The next tick stores them. After a crash, they are sent again.
    if let losses { partitions.data.storage.losses.merge(losses) }
    var response = DescribeLogDirsResponse()
    if var read {
      let partition = partitions[TopicIDPartition(read.topicID, PartitionID(read.partition))]
      guard let batches = partition?.batches(for: read) else { return DescribeLogDirsResponse(.kafkaStorageError) }
      read.batches = batches
      response.unknownTags.replicaRead = read
    }
    return response
  }

  func describeLogDirs(_ context: RequestContext, _ request: DescribeLogDirsRequest) {
    // This comes first, because its sender may have no right on the cluster.
    if let topic = request.topicOfLossQuery { return context.reply(lossResponse(for: topic)) }
    if let response = answerBroker(context, request) { return context.reply(response) }
    if let code = acknowledge(request.acknowledgedLosses, context) {
      return context.reply(DescribeLogDirsResponse(code))
    }
    if request.wantsMirrors {
      let isBucketMissing = isBucketMissing
      let storageReport = storageReport
      let topics = Set(request.topics?.map(\.topic) ?? [])
      let search = SetAsideSearch(topics: topics, partitions, bucketAddress: store?.address)
      let powerReport = power?.report(partitions.data.cluster)
      let loginTrouble = refusals?.reason(at: partitions.data.turnBegan)
      let shareReports = shares?.reports(for: context.access) ?? []
      return context.reply(of: (mirrors.reports, bucketReport)) { mirrors, bucket in
        var response = DescribeLogDirsResponse(mirrors: mirrors)
        response.isBucketMissing = isBucketMissing
        response.bucket = bucket
        response.power = powerReport
        response.authenticationError = loginTrouble
        response.report(shares: shareReports)
        response.storage = storageReport
        if let search { response.results = search.results() }
        return response
      }
    }
    var result = DescribeLogDirsResponse.DescribeLogDirsResult()
    result.logDir = logDirectory
    if let disk = partitions.data.storage.space {
      result.totalBytes = disk.totalBytes
      result.usableBytes = disk.freeBytes
    }
    var rows: [(topic: String, row: DescribeLogDirsResponse.DescribeLogDirsPartition)] = []
    for partition in partitions.all {
      var row = DescribeLogDirsResponse.DescribeLogDirsPartition()
      row.partitionIndex = partition.id.partition.rawValue
      // The eraser concludes from the size that deleted records have left the disk. Copies take at least a block.
      let copies = partition.log.hasCopiesWithoutSegment ? 4096 : 0
      row.partitionSize = Int64(partition.log.sizeInBytes + copies)
      row.offsetLag = max(0, partition.highWatermark - partition.log.logEndOffset)
      rows.append((partition.name.topic, row))
    }
    // Looking for, sorting and encoding ten thousand partitions takes longer than a turn may.
    context.reply(of: (rows, request.topics)) { [result] rows, topics in
      var result = result
      var rows = rows
      if let topics {
        var wanted: [String: Set<Int32>] = [:]
        for topic in topics { wanted[topic.topic, default: []].formUnion(topic.partitions) }
        rows.removeAll { wanted[$0.topic]?.contains($0.row.partitionIndex) != true }
      }
      result.topics = Dictionary(grouping: rows, by: \.topic).sorted { $0.key < $1.key }.map { name, rows in
        var topic = DescribeLogDirsResponse.DescribeLogDirsTopic()
        topic.name = name
        topic.partitions = rows.map(\.row).sorted { $0.partitionIndex < $1.partitionIndex }
        return topic
      }
      var response = DescribeLogDirsResponse()
      response.results = [result]
      return response
    }
  }

  /// DescribeProducers, version 0: the idempotent producers that a partition's leader remembers.
  func describeProducers(_ context: RequestContext, _ request: DescribeProducersRequest) {
    var response = DescribeProducersResponse()
    response.topics = request.topics.map { topic in
      var row = DescribeProducersResponse.TopicResponse()
      row.name = topic.name
      return row
    }
    var seen: Set<TopicIDPartition> = []
    context.eachPartition(of: request.topics, count: \.partitionIndexes.count) { [unowned self] topic, place in
      let index = request.topics[topic].partitionIndexes[place]
      var answer = DescribeProducersResponse.PartitionResponse()
      answer.partitionIndex = index
      switch self.partitions.find(request.topics[topic].name, index, once: &seen) {
      case .failure(let code): answer.errorCode = code.rawValue
      case .success(let partition):
        if let code = partition.checkLeader(currentEpoch: .none) {
          answer.errorCode = code.rawValue
        } else {
          answer.activeProducers = Self.producers(of: partition)
        }
      }
      response.topics[topic].partitions.append(answer)
    } then: {
      // A partition may have fifty thousand producers, so another thread sorts them.
      context.reply(of: response) { response in
        var response = response
        for topic in response.topics.indices {
          for place in response.topics[topic].partitions.indices {
            response.topics[topic].partitions[place].activeProducers.sort { $0.producerId < $1.producerId }
          }
        }
        return response
      }
    }
  }

  private static func producers(of partition: HostedPartition) -> [DescribeProducersResponse.ProducerState] {
    partition.log.producers.producers.map { id, producer in
      var state = DescribeProducersResponse.ProducerState()
      state.producerId = id.rawValue
      state.producerEpoch = Int32(producer.epoch)
      state.lastSequence = producer.lastSequence
      state.lastTimestamp = producer.lastTimestamp
      state.coordinatorEpoch = producer.coordinatorEpoch
      state.currentTxnStartOffset = producer.currentTransactionFirstOffset?.rawValue ?? -1
      return state
    }
  }
}
