import Libc
import Primitives

/// Client properties, often from a file. No error quotes a value that could contain a password.
struct ClientProperties {
  private var file: (name: String, properties: PropertiesFile)?
  private var values: [String: String] = [:]

  init(_ values: [String: String]) { self.values = values }

  init(file name: String) throws(ClientError) {
    guard let text = SmallFile.text(of: name) else {
      throw ClientError(code: -186, "\(name) cannot be read: \(errorText())")
    }
    file = (name, PropertiesFile(text, name: name))
  }

  /// The bytes of a store. The error is the system's reason.
  static func contents(of path: String) throws -> [UInt8] {
    errno = EFBIG
    guard let bytes = SmallFile.bytes(of: path) else { throw ClientError(code: -186, errorText()) }
    return bytes
  }

  /// Placeholders are replaced here, so those of properties that we do not use need no value.
  func value(_ name: String) throws(ClientError) -> String? {
    guard let file else { return values[name] }
    do throws(PropertiesFile.Problem) {
      return try file.properties.settings(from: .system) { $0 == name }.first { $0.key == name }?.value
    } catch { throw ClientError(code: -186, error.description) }
  }

  /// A value that messages may show.
  func plainValue(_ name: String) throws(ClientError) -> String? {
    let text = try value(name)
    guard text?.contains("=") != true else {
      throw problem("\(name) has another property in its value; does its line end with a backslash?", with: name)
    }
    return text
  }

  /// An error that names the file, and the property's line if it has one.
  func problem(_ text: String, with name: String? = nil) -> ClientError {
    let place = file.map { file in file.properties.entries.last { $0.key == name }?.place ?? file.name }
    return ClientError(code: -186, (place.map { "\($0): " } ?? "") + text)
  }
}
