/// Finds a field outside the catalogue by which an app asks for less than a public post. Ignoring it would publish the
/// post. Names are compared in lower case, without punctuation and without a leading `is`.
public enum PrivacyMark {
  private static let audiences: Set<String> = ["visibility", "audience", "privacy", "visibleto"]
  private static let hiding: Set<String> = [
    "private", "protected", "draft", "hidden", "unlisted", "secret", "direct", "followersonly", "friendsonly",
    "deleted", "deletedat", "discardedat", "removed", "postpassword", "locked", "manuallyapprovesfollowers",
    "scheduled",
  ]
  private static let showing: Set<String> = ["public", "published", "visible"]
  private static let states: Set<String> = ["status", "state", "poststatus"]
  private static let unpublished = hiding.union(["pending", "future", "trash", "spam"])
  private static let schedules: Set<String> = ["scheduledat", "scheduledfor", "scheduledpublishtime", "publishat"]
  private static let denials: Set<String> = ["false", "f", "no", "n", "off", "0"]

  /// The name of the first such field in a valid event. Nil if there is none.
  public static func field(in bytes: UnsafeBufferPointer<UInt8>, of type: EventType) -> String? {
    guard type.traits.shape.fields.contains(.visibility) else { return nil }
    var scanner = JSONScanner(bytes)
    var found: String?
    try? scanner.members { scanner, key, isEscaped, value, place in
      guard found == nil, EventMembers.field(key, isEscaped: isEscaped, scanner) == nil else { return }
      let name = scanner.text(key, isEscaped: isEscaped)
      var text = scanner.text(place, isEscaped: false)
      if case .string(let range, let hasEscapes) = value { text = scanner.text(range, isEscaped: hasEscapes) }
      if hides(name, text.lowercased()) { found = name }
    }
    return found
  }

  private static func hides(_ field: String, _ value: String) -> Bool {
    let letters: String = field.lowercased().filter { $0.isLetter }
    let name = letters.hasPrefix("is") ? String(letters.dropFirst(2)) : letters
    if value.isEmpty || value == "null" { return false }
    if audiences.contains(name) { return !["public", "everyone", "everybody", "all"].contains(value) }
    if states.contains(name) { return unpublished.contains(value) }
    return denials.contains(value) ? showing.contains(name) : hiding.contains(name) || schedules.contains(name)
  }
}
