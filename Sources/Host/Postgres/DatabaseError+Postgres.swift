import CPostgres
import Database

extension DatabaseError {
  /// No server answers, or the connection has ended. It is unknown whether an open transaction was committed.
  public static func away(_ message: String) -> DatabaseError { DatabaseError(state: "08006", message) }
  /// The same attempt will fail again until a person changes something, such as the password.
  public static func refused(_ message: String) -> DatabaseError { DatabaseError(state: "08004", message) }
  /// The server allows no further connection. Those that are open still work.
  static func full(_ message: String) -> DatabaseError { DatabaseError(state: "53300", message) }

  /// The error in a server's answer.
  init(_ result: OpaquePointer) {
    func field(_ name: Unicode.Scalar) -> String? {
      PQresultErrorField(result, Int32(name.value)).map { String(cString: $0) }
    }
    let state = field("C") ?? "08006"
    let message = field("M") ?? "the connection was lost"
    // A server that shuts down says so before it closes the connection. One that refuses writes is no longer the primary.
    self = state.hasPrefix("57P") || state == "25006" ? .away(message) : DatabaseError(state: state, message)
  }

  /// Why a connection to `server` has failed. Its errors must be verbose, because the words depend on the server's
  /// language, and libpq tells the code only in the text.
  init(failed connection: OpaquePointer, to server: PostgresAddress.Server) {
    let text = String(cString: PQerrorMessage(connection))
    guard let (_, state, words) = text.firstMatch(of: /:  ([0-9A-Z]{5}): (.*)/)?.output else {
      let line = text.prefix { $0 != "\n" }
      let reason = line.firstRange(of: "failed: ").map { line[$0.upperBound...] } ?? line
      let message = "\(server): \(reason.replacing("FATAL:  ", with: ""))"
      self = PQconnectionNeedsPassword(connection) == 1 ? .refused(message) : .away(message)
      return
    }
    switch state {
    // The login, the database's name, or the right to use it.
    case "28000", "28P01", "3D000", "42501": self = .refused("\(server): \(words)")
    case "53300": self = .full("\(server): \(words). Raise max_connections, or the limit of the user or the database")
    default: self = .away("\(server): \(words)")
    }
  }

  public var isAway: Bool { state?.hasPrefix("08") == true }
  public var isRefused: Bool { state == "08004" }
  public var isFull: Bool { state == "53300" }
  public var isMissingTable: Bool { state == "42P01" || state == "3F000" }
  public var isLocked: Bool { state == "55P03" || state == "40P01" }
  public var isForbiddenNull: Bool { state == "23502" }
}
