import CommandLineTool
import Primitives
import Secrets

/// A file with a token or a key, which an option names.
package enum SecretFile {
  /// The first line without its line feed.
  package static func firstLine(of bytes: [UInt8]) throws(NotUTF8) -> [UInt8] {
    Array(try String(savedText: bytes).utf8.prefix { $0 != 10 && $0 != 13 })
  }

  /// Reads the file, and follows it. `open` makes the secret of the bytes, or says what is wrong.
  package static func follow<Value: Sendable>(
    _ option: Option<String>, _ arguments: Arguments, service: String,
    open: @escaping @Sendable ([UInt8]) throws -> Value
  ) throws(UsageError) -> RenewedSecret<Value> {
    let name = "--\(option.spec.name)"
    do {
      return try RenewedSecret(file: arguments[option], named: name, say: { ServiceLog.say(service, $0) }, open: open)
    } catch { throw UsageError("\(name): \(error)", path: arguments.path) }
  }
}
