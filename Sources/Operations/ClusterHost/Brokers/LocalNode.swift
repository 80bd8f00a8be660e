import JSON

/// A node of a cluster on this machine.
public struct LocalNode: Sendable, Equatable {
  /// The values of `process.roles`.
  public enum Roles: String, Sendable, CaseIterable {
    case broker
    case controller
    case both = "broker,controller"

    public var hasBroker: Bool { self != .controller }
    public var hasController: Bool { self != .broker }
  }

  public var id: Int32
  public var roles: Roles
  public var rack: String?

  /// Ids are never used twice, and each has ports of its own.
  static let ids: ClosedRange<Int32> = 1...2000
  /// How many may run on one machine.
  public static let most = 100
}

extension LocalNode: JSONConvertible {
  /// Its entry in `cluster.json`.
  public var json: JSON { ["id": id.json, "roles": roles.rawValue.json, "rack": rack.json] }

  /// Nil if the entry is damaged.
  init?(_ json: JSON) {
    guard let id = json["id"]?.integer.flatMap(Int32.init(exactly:)), Self.ids.contains(id),
      let roles = json["roles"]?.string.flatMap(Roles.init)
    else { return nil }
    self.init(id: id, roles: roles, rack: json["rack"]?.string)
  }
}
