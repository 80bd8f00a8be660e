import Primitives
import Wire

/// Responses to operators whose changes are committed, but which some live broker has not applied yet. Whichever broker
/// the client asks next then knows its topic, setting or right. Apache Kafka does not wait for this.
struct HeldResponses: Sendable {
  private struct Held {
    let token: ControllerRequestToken
    let response: any ResponseMessage
    let after: Offset
    let deadline: Instant
  }

  private var held: [Held] = []
  /// The end of the records that operators' requests have written. A request that finds its work done waits for these,
  /// too.
  var lastChange = Offset.zero

  var isEmpty: Bool { held.isEmpty }
  var nextDeadline: Instant { held.lazy.map(\.deadline).min() ?? .distantFuture }

  mutating func hold(_ response: any ResponseMessage, to token: ControllerRequestToken, after: Offset, until: Instant) {
    held.append(Held(token: token, response: response, after: after, deadline: until))
  }

  /// Sends the responses whose changes are below `applied`, or which have waited too long.
  mutating func release(applied: Offset, at now: Instant, into effects: inout [ControllerEffect]) {
    held.removeAll { one in
      guard one.after <= applied || one.deadline <= now else { return false }
      effects.append(.reply(one.token, one.response))
      return true
    }
  }
}

extension ActiveController {
  /// Call it after each event. A broker that has died holds the responses back until it is fenced.
  mutating func releaseResponses(at now: Instant, into effects: inout [ControllerEffect]) {
    guard !held.isEmpty else { return }
    let applied = image.liveBrokers.lazy.map { [sessions] in (sessions[$0.id]?.metadataOffset ?? .none) + 1 }.min()
    held.release(applied: applied ?? nextOffset, at: now, into: &effects)
  }
}
