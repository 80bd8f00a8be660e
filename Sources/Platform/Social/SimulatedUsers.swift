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

  /// Whether the id is one that only simulated users have.
  package static func isReserved(_ user: UserID) -> Bool {
    user.isNumber && user.number > reservedBase && user.number <= reservedBase + Int64(Traffic.userCount)
  }

  static func number(of user: UserID) -> Int { Int(user.number % reservedBase) }
}
