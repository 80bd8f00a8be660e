import Groups
import Metadata
import Mirroring
import Partitions
import Primitives
import Wire

/// Reads and sets the offsets of the groups that this broker coordinates. Those of a share group are its starts.
struct LocalGroups {
  typealias Positions = OffsetPlan.Positions

  private let host: any MirrorHost
  private let name: String
  private var data: DataLoop { host.partitions.data }

  init(_ host: any MirrorHost, mirror: String) {
    self.host = host
    name = mirror
  }

  /// `done` gets nil if a coordinator is not ready.
  func offsets(of group: String, areStarts: Bool, _ done: @escaping (Positions?) -> Void) {
    guard areStarts else { return committedOffsets(of: group, done) }
    host.starts(ofShareGroup: group) { [data] starts in
      guard let starts else { return done(nil) }
      var positions = Positions()
      for (id, (start, wasFetched)) in starts where start >= .zero {
        guard let topic = data.cluster.topic(id.topic) else { continue }
        positions[TopicPartition(topic.name, id.partition)] = OffsetPlan.Position(
          start.rawValue, wasFetched: wasFetched)
      }
      done(positions)
    }
  }

  /// `done` gets the first error code, or nil if this broker is not the group's coordinator.
  func store(_ positions: Positions, of group: String, areStarts: Bool, _ done: @escaping (Int16?) -> Void) {
    guard areStarts else {
      return ask(.offsetCommit(request(positions, of: group)), of: group) { answer in
        guard case .offsetCommit(let response)? = answer else { return done(nil) }
        done(response.topics.flatMap(\.partitions).map(\.errorCode).first { $0 != 0 } ?? 0)
      }
    }
    var starts: [TopicIDPartition: Offset] = [:]
    for (place, position) in positions {
      guard let id = data.cluster.topic(named: place.topic).map({ TopicIDPartition($0.id, place.partition) }),
        data.cluster.partition(id) != nil
      else { return done(ErrorCode.unknownTopicOrPartition.rawValue) }
      starts[id] = Offset(position.offset)
    }
    ask(.share(ShareRequest(group, .reset(starts))), of: group) { answer in
      switch answer {
      case .share(.changed(let failures, _))?: done(failures.isEmpty ? 0 : ErrorCode.coordinatorNotAvailable.rawValue)
      case .share(.refused(let code, _))?: done(code.rawValue)
      default: done(nil)
      }
    }
  }

  private func request(_ positions: Positions, of group: String) -> OffsetCommitRequest {
    var request = OffsetCommitRequest()
    request.groupId = group
    for (place, position) in positions.sorted(by: { $0.key < $1.key }) {
      if request.topics.last?.name != place.topic {
        var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
        topic.name = place.topic
        topic.topicId = data.cluster.topic(named: place.topic)?.id ?? .zero
        request.topics.append(topic)
      }
      var row = OffsetCommitRequest.OffsetCommitRequestPartition()
      row.partitionIndex = place.partition.rawValue
      row.committedOffset = position.offset
      row.committedMetadata = position.metadata
      request.topics[request.topics.count - 1].partitions.append(row)
    }
    return request
  }

  private func committedOffsets(of group: String, _ done: @escaping (Positions?) -> Void) {
    var request = OffsetFetchRequest()
    request.groupId = group
    request.topics = nil
    ask(.offsetFetch(request), of: group) { answer in
      guard case .offsetFetch(let response)? = answer, response.errorCode == 0 else { return done(nil) }
      var positions = Positions()
      for topic in response.topics {
        for row in topic.partitions where row.committedOffset >= 0 {
          let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
          positions[place] = OffsetPlan.Position(row.committedOffset, metadata: row.metadata)
        }
      }
      done(positions)
    }
  }

  private func ask(_ request: GroupRequest, of group: String, _ done: @escaping (GroupResponse?) -> Void) {
    var context = GroupRequestContext(version: 7, clientID: "streamsocial-mirror-\(name)", clientHost: "")
    context.isFromMirror = true
    guard let shard = host.shard(ofGroup: group),
      host.askCoordinator(of: shard, request, context, done)
    else { return done(nil) }
  }
}
