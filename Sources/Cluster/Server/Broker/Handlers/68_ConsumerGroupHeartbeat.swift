import Groups
import Metadata
import Partitions
import Patterns
import Primitives
import Wire

/// The consumer protocol of KIP-848: ConsumerGroupHeartbeat (68) and ConsumerGroupDescribe (69), versions 0–1.
final class ConsumerGroupsHandler {
  private let cluster: ClusterView
  private let groups: GroupHost
  /// Each group with a regular expression that is being matched. Its other members do not repeat this work.
  private var matching: Set<[String]> = []

  init(_ cluster: ClusterView, _ groups: GroupHost) {
    self.cluster = cluster
    self.groups = groups
  }

  private var isEnabled: Bool { cluster.features[Feature.groups.name, default: 0] >= 1 }
  private static let disabled =
    "The consumer protocol needs the feature group.version=1, which begins when all brokers have been upgraded. "
    + "Until then, use group.protocol=classic."

  func consumerGroupHeartbeat(_ context: RequestContext, _ request: ConsumerGroupHeartbeatRequest) {
    guard isEnabled else { return context.reply(ConsumerGroupHeartbeatResponse(.unsupportedVersion, Self.disabled)) }
    // What an expression matches changes with the topics and with their ACLs.
    let version = cluster.topicsGeneration + cluster.securityGeneration
    guard let expression = groups.outdatedExpression(of: request, version: version) else {
      return pass(request, nil, context)
    }
    let pattern: Pattern
    do { pattern = try Pattern(expression) } catch { return context.reply(ConsumerGroupHeartbeatResponse(error)) }
    let key = [request.groupId, expression]
    guard matching.insert(key).inserted else { return pass(request, nil, context) }
    context.session.hold()
    topics(matching: pattern, context) { [weak self] outcome in
      switch outcome {
      case .success(let topics):
        self?.pass(request, MatchedTopics(expression: expression, topics: topics, version: version), context) {
          self?.matching.remove(key)
        }
      case .failure(let problem):
        self?.matching.remove(key)
        context.reply(ConsumerGroupHeartbeatResponse(problem))
      }
      context.session.release()
    }
  }

  private func pass(
    _ request: ConsumerGroupHeartbeatRequest, _ matched: MatchedTopics?, _ context: RequestContext,
    then done: @escaping () -> Void = {}
  ) {
    groups.request(.consumerHeartbeat(request, matched: matched), group: request.groupId, context) {
      done()
      if case .consumerHeartbeat(let response) = $0 { context.reply(response) }
    }
  }

  /// The matching topics that the client may describe, sorted. Another thread does the matching.
  private func topics(
    matching pattern: Pattern, _ context: RequestContext, _ done: @escaping (Result<[String], Pattern.Problem>) -> Void
  ) {
    let names = Array(cluster.image.topicIDs.keys)
    context.session.loop.offload {
      Result { () throws(Pattern.Problem) in try pattern.filter(names) { $0 }.sorted() }
    } then: { outcome in
      guard case .success(let topics) = outcome, let access = context.access else { return done(outcome) }
      access.decideInTurns {
        topics.filter { access.allows(.describe, topic: $0, quietly: true) }
      } then: {
        done(.success($0))
      }
    }
  }

  func consumerGroupDescribe(_ context: RequestContext, _ request: ConsumerGroupDescribeRequest) {
    let answers = OrderedAnswers<ConsumerGroupDescribeResponse.DescribedGroup> { rows in
      var response = ConsumerGroupDescribeResponse()
      response.groups = rows
      let members = rows.lazy.flatMap(\.members)
      context.reply(response, rows: members.reduce(rows.count) { $0 + 1 + $1.subscribedTopicNames.count })
    }
    context.each(request.groupIds.once { $0 }) { [unowned self] group in
      let place = answers.expect()
      // After this error, clients ask again with DescribeGroups.
      guard self.isEnabled else { return answers.take(.refusal(.unsupportedVersion, group: group), place) }
      self.groups.request(.describeConsumerGroup(group), group: group, context) {
        guard case .describeConsumerGroup(var row) = $0 else { return }
        if request.includeAuthorizedOperations, row.errorCode == 0 {
          row.authorizedOperations = context.authorizedOperations(group: group)
        }
        answers.take(context.access?.visiblePart(of: row) ?? row, place)
      }
    } then: {
      answers.allAsked()
    }
  }
}

extension ConsumerGroupHeartbeatResponse {
  fileprivate init(_ code: ErrorCode, _ message: String) {
    self.init(code)
    errorMessage = message
  }

  fileprivate init(_ problem: Pattern.Problem) {
    self.init(.invalidRegularExpression, "SubscribedTopicRegex is not a valid regular expression: \(problem.reason).")
  }
}
