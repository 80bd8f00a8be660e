import CPostgres
import Database

extension DatabaseError {
  /// No server answers, or the connection has ended. It is unknown whether an open transaction was committed.
  public static func away(_ message: String) -> DatabaseError { DatabaseError(state: "08006", message) }
  /// The same attempt will fail again until a person changes something, such as the password.
  public static func refused(_ message: String) -> DatabaseError { DatabaseError(state: "08004", message) }

  /// The error in a server's answer.
  init(_ result: OpaquePointer) {
    func field(_ name: Unicode.Scalar) -> String? {
      PQresultErrorField(result, Int32(name.value)).map { String(cString: $0) }
    }
    let state = field("C") ?? "08006"
    let message = field("M") ?? "the connection was lost"
    // A server that shuts down says so before it closes the connection.
    self = state.hasPrefix("57P") ? .away(message) : DatabaseError(state: state, message)
  }

  public var isAway: Bool { state?.hasPrefix("08") == true }
  public var isRefused: Bool { state == "08004" }
  public var isMissingTable: Bool { state == "42P01" || state == "3F000" }
  public var isLocked: Bool { state == "55P03" || state == "40P01" }
  public var isForbiddenNull: Bool { state == "23502" }
}
