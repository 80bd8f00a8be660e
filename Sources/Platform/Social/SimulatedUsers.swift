/// The range of ids from which `Traffic` takes its users.
package enum SimulatedUsers: String, CaseIterable, Sendable {
  /// From 1 on, where most apps have their real users.
  case low
  /// Near the end of the numeric ids, which no app's counter reaches.
  case reserved

  private static let reservedBase: Int64 = 9_000_000_000_000_000

  init(containing user: UserID) { self = user.number > Self.reservedBase ? .reserved : .low }

  /// `number` is from 1 to `Traffic.userCount`.
  func user(_ number: Int) -> UserID { UserID(number: Int64(number) + (self == .low ? 0 : Self.reservedBase)) }

  static func number(of user: UserID) -> Int { Int(user.number % reservedBase) }
}

extension Event {
  /// False for an event of `Traffic`, and for the web app's local user and sample users.
  package var isOfRealUser: Bool {
    // The gateway marks the bookmark that it derives from a `save` as imported.
    if isImported, type != .bookmark { return true }
    if user == .nobody || user.number == Traffic.pageUser || user.name.hasPrefix("sample-") { return false }
    // A run is named by its start, so its ids repeat their own time in the bits that are otherwise random.
    let time = id.milliseconds
    if id == EventID(milliseconds: time, random: (UInt64(time + 1), UInt64(user.number))) { return false }
    let identity = EventIdentity(id)
    let longestElapsed = min(Int64(identity.sequence) * 1000, 86_400_000)
    return !(0...longestElapsed).contains(time - Int64(identity.run))
  }
}
