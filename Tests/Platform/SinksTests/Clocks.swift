import Social
import Visibility

/// How the clocks of two clients and their gateway behave during a sequence of actions.
enum Clocks: CaseIterable {
  case exact, firstIsSlow, secondIsSlow, firstIsFast
  /// All actions share a millisecond, as in one request.
  case frozen
  /// The gateway's clock is set back by two hours before the third action, and again before the fifth.
  case stepped

  /// Only a slow client can send an id that is older than an acknowledged action.
  var mayBeRefused: Bool { self == .firstIsSlow || self == .secondIsSlow }
  var isMonotonic: Bool { self != .frozen && self != .stepped }

  /// The gateway's time.
  func now(atStep step: Int) -> Int64 {
    let start: Int64 = 1_750_000_000_000
    if self == .frozen { return start }
    return start + Int64(step) * 1000 - (self == .stepped ? Int64(step / 2) * 7_200_000 : 0)
  }

  /// `sequence` makes the ids of different sequences differ.
  func id(atStep step: Int, ofFirstClient isFirst: Bool, sequence: Int = 0) -> EventID {
    let skew: Int64 =
      switch (self, isFirst) {
      case (.firstIsSlow, true), (.secondIsSlow, false): -30_000
      case (.firstIsFast, true): 240_000
      default: 0
      }
    return EventID(milliseconds: now(atStep: step) + skew, random: (UInt64(step), UInt64(sequence)))
  }
}

/// What a gateway does with an event.
enum Admission {
  case written(Event)
  case refused, superseded

  init(_ event: Event, given facts: WriteFacts, now: Int64) {
    var event = event
    let placement = facts.placement(of: event, now: now)
    if case .stamped(let stamp) = placement { event.gatewayStamp = stamp }
    self = facts.objection(to: event) != nil ? .refused : placement == .superseded ? .superseded : .written(event)
  }

  var event: Event? { if case .written(let event) = self { event } else { nil } }

  /// Whether a model that allows or forbids the action agrees.
  func isCorrect(ifAllowed isAllowed: Bool, _ clocks: Clocks) -> Bool {
    switch self {
    case .written: isAllowed
    case .refused: !isAllowed
    case .superseded: clocks.mayBeRefused
    }
  }
}
