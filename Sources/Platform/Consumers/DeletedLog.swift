import Database
import KafkaClient
import Primitives
import Results
import Sinks
import Social

/// Keeps the platform from creating `user-actions` again for views that have read an earlier one. The consumers would
/// take the empty topic for a replaced log, and discard the last copy of its events.
package enum DeletedLog {
  package static func check(for views: ResultPlace, on servers: String) async throws(ConsumerError) {
    let topic: String = SocialTopic.userActions.nameInCluster
    do throws(BrokerError) {
      _ = try await Admin.connect(to: servers).topics(named: [topic])
      return
    } catch {
      guard case .refused(let code, _) = error else { throw .unreachable(error) }
      // Whoever may not describe the topic may not create it either, and gets that error.
      guard code == .unknownTopicOrPartition else { return }
    }
    let read: SocialReader.Progress? = try await WorkerThread.run { () throws(ConsumerError) in
      do throws(DatabaseError) {
        let progress: [PartitionName: SocialReader.Progress] = try SocialReader(views).progress(of: .timeline)
        return progress.first { $0.key.topic == .userActions && $0.value.next > 0 }?.value
      } catch { throw .results(.database(error)) }
    }
    guard let read else { return }
    throw .topicNotMade(
      topic,
      reason: "the views in \(views) have events of an earlier \(topic), and may be their only copy. If this is the "
        + "right cluster, restore the topic. To empty the views instead, run `streamsocial topics create \(topic) "
        + "--partitions \(read.partitions) -b \(servers)`")
  }
}
