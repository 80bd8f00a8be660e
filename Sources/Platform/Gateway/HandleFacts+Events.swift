import Language
import Sinks
import Social
import Visibility

/// Applies the rules for new handles to the events of a request.
extension HandleFacts {
  mutating func learn(_ event: Event, arrival: Int64) {
    let isLast = event.type == .accountDeleted
    guard let text = isLast ? "" : WriteFacts.handle(in: event) else { return }
    var holder = Holder()
    holder.handle = Handle(text)
    holder.stamp = isLast ? .max : event.stamp(arrival: arrival)
    holder.arrival = arrival
    learn(holder, of: event.user)
  }

  mutating func adopt(_ recent: HandleFacts, for event: Event) {
    if let text = WriteFacts.handle(in: event) { adopt(recent, for: Handle(text), by: event.user) }
  }

  /// Nil if the event asks for no new handle, or may have it.
  func refusal(of event: Event, from caller: Caller, now: Int64) -> Refusal? {
    guard !event.isImported, let text = WriteFacts.handle(in: event) else { return nil }
    // Apps send the whole profile again when one part changes.
    guard text != handle(of: event.user).text else { return nil }
    guard Appearance.isLegible(text) else {
      return .invalid("handle", "has a blank, a control sign or another sign that readers cannot see; leave it out")
    }
    switch objection(to: Handle(text), by: event.user, now: now) {
    case nil where Appearance.mixesScripts(text):
      return .invalid("handle", "mixes alphabets, such as Latin and Cyrillic, in one word; separate them with _")
    case nil: return nil
    case .imitates: return Self.taken("another user has this handle, or one that looks like it")
    // The app's server may pass a handle on, as when its owner moves to a new account.
    case .rests where caller == .anyone: return nil
    case .rests: return Self.taken("another user had this handle, or one that looks like it, in the last 30 days")
    }
  }

  private static func taken(_ reason: String) -> Refusal {
    Refusal(409, "handle_taken", reason + "; choose another one", field: "handle")
  }
}
