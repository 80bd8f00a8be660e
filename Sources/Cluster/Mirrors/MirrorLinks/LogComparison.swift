import Mirroring
import Primitives
import Wire

/// Asks one leader of the source where its logs begin, and where two epochs end in each.
final class LogComparison {
  typealias Question = (copy: CopiedPartition, leaderEpoch: LeaderEpoch, about: LeaderEpoch)
  typealias Answer = Result<PartitionMirror.Comparison, ErrorCode>

  private let questions: [Question]
  private let places: [TopicPartition: Int]
  private var answers: [(comparison: PartitionMirror.Comparison, parts: Int, error: Int16)]
  private let countdown = Countdown()

  init(_ questions: [Question]) {
    self.questions = questions
    places = Dictionary(questions.enumerated().map { ($1.copy.partition.name, $0) }) { $1 }
    answers = questions.map { _ in (PartitionMirror.Comparison(), 0, 0) }
  }

  /// Sends the three requests. The answers are in the order of the questions.
  func ask(_ broker: RemoteBroker, _ done: @escaping ([Answer]) -> Void) {
    askEpochs(broker, \.about) {
      $0.epoch = LeaderEpoch($1.leaderEpoch)
      $0.epochEnd = Offset($1.endOffset)
    }
    let previous = { (question: Question) in LeaderEpoch(max(0, question.leaderEpoch.rawValue) - 1) }
    askEpochs(broker, previous) { $0.epochStart = Offset($1.endOffset) }
    askStarts(broker)
    countdown.then {
      done(
        self.answers.map { comparison, parts, error in
          guard error == 0 else { return .failure(ErrorCode(rawValue: error) ?? .unknownServerError) }
          return parts == 3 ? .success(comparison) : .failure(.networkException)
        })
    }
  }

  private func note(_ topic: String, _ index: Int32, error: Int16, _ fill: (inout PartitionMirror.Comparison) -> Void) {
    guard let place = places[TopicPartition(topic, PartitionID(index))] else { return }
    answers[place].parts += 1
    if error == 0 { fill(&answers[place].comparison) } else { answers[place].error = error }
  }

  private var topics: [AskedTopic] {
    Dictionary(grouping: questions, by: \.copy.partition.name.topic).sorted { $0.key < $1.key }.map { name, questions in
      (name, questions.map { ($0.copy.partition.name, $0.leaderEpoch.rawValue) })
    }
  }

  private func askEpochs(
    _ broker: RemoteBroker, _ epoch: (Question) -> LeaderEpoch,
    _ fill: @escaping (inout PartitionMirror.Comparison, OffsetForLeaderEpochResponse.EpochEndOffset) -> Void
  ) {
    let wanted = Dictionary(questions.map { ($0.copy.partition.name, epoch($0)) }) { $1 }
    let request = OffsetForLeaderEpochRequest(topics) { wanted[$0]?.rawValue ?? -1 }
    countdown.expect()
    broker.send(request) { response in
      for topic in response?.topics ?? [] {
        for row in topic.partitions { self.note(topic.topic, row.partition, error: row.errorCode) { fill(&$0, row) } }
      }
      self.countdown.arrived()
    }
  }

  private func askStarts(_ broker: RemoteBroker) {
    countdown.expect()
    broker.send(ListOffsetsRequest(topics, at: -2), upTo: 7) { response in
      for topic in response?.topics ?? [] {
        for row in topic.partitions {
          self.note(topic.name, row.partitionIndex, error: row.errorCode) { $0.start = Offset(row.offset) }
        }
      }
      self.countdown.arrived()
    }
  }
}
