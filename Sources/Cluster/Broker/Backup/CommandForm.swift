/// How the user writes commands, so that a restore can suggest the next one.
package struct CommandForm {
  package var program = "streamsocial"
  /// The restore that runs, without secrets.
  package var restore = "streamsocial restore"
  /// The address of a restored broker.
  package var server = "HOST:PORT"
  /// The options that name the restored cluster. Nil if `server` does.
  package var place: String?

  package init() {}

  package init(_ configuration: BrokerConfiguration) {
    guard configuration.roles.isBroker, let own = configuration.advertisedListeners.first else { return }
    server = Self.word(own.host.contains(":") ? "[\(own.host)]:\(own.port)" : "\(own.host):\(own.port)")
  }

  func command(_ words: String) -> String { "\(program) \(words)" + (place ?? " -b \(server)") }

  /// In single quotes if a shell would change it. Names and addresses come from the bucket.
  package static func word(_ text: String) -> String {
    let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-:,/=".contains($0)) }
    return isPlain && !text.isEmpty ? text : "'" + text.replacing("'", with: "'\\''") + "'"
  }
}
