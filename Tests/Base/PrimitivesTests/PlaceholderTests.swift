import Foundation
import Primitives
import Testing

private let providers = """
  config.providers=env, secrets ,directory
  config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
  config.providers.secrets.class=org.apache.kafka.common.config.provider.FileConfigProvider
  """

/// The value of `a`, or the error. `DIR` stands for a folder with secrets.
private func value(_ text: String, with more: String = providers) throws -> String {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
  try FileManager.default.createDirectory(at: folder.appendingPathComponent("sub"), withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(at: folder) }
  try Data("\u{feff}user ada\r\nx\\:y=${env:PATH}\r\n".utf8).write(to: folder.appendingPathComponent("file"))
  try Data("hunter2\r\n".utf8).write(to: folder.appendingPathComponent("token"))
  let file = PropertiesFile("a=\(text)\n\(more)".replacing("DIR", with: folder.path), name: "f")
  do throws(PropertiesFile.Problem) {
    return try file.settings(from: .system) { $0 != "unused" }.map(\.value).joined(separator: "|")
  } catch { return error.description.replacing(folder.path, with: "DIR") }
}

@Test func placeholdersAreReplacedOnce() throws {
  let path = try #require(ProcessInfo.processInfo.environment["PATH"])
  #expect(try value("<${env:PATH}> ") == "<\(path)>")
  #expect(try value("${secrets:DIR/file:user}:${directory:DIR:token};") == "ada:hunter2;")
  #expect(try value("${secrets:DIR/file:x:y}") == "${env:PATH}")
  #expect(
    try value("${directory:DIR:token}", with: providers + "\nconfig.providers.directory.param.allowed.paths=DIR")
      == "hunter2")
}

@Test func otherTextStays() throws {
  #expect(try value("p${w$1{}${%:}${") == "p${w$1{}${%:}${")
  #expect(try value("${env:LOST}", with: "a=1\nunused=${x:y}\nmapping.rules=/${user}/") == "1|${x:y}|/${user}/")
}

@Test(arguments: [
  ("${env:NO_SUCH_VARIABLE}", "", "NO_SUCH_VARIABLE is not set"),
  ("${env:PATH}", "config.providers.env.param.allowlist.pattern=PAT", "does not allow PATH"),
  ("${env:PATH}", "config.providers=", "add env to config.providers"),
  ("${env:PATH}", "config.providers.env.class=com.example.Vault", "config.providers.env.class must be"),
  ("${env:PATH:-x}", "", "no defaults"),
  ("${PASSWORD}", "", "names no provider"),
  ("${vault:a:b}", "", "not in config.providers"),
  ("${secrets:DIR/file:lost}", "", "DIR/file does not have lost"),
  ("${secrets:DIR/lost:user}", "", "DIR/lost cannot be read"),
  ("${secrets:DIR/sub/../file:user}", "config.providers.secrets.param.allowed.paths=DIR/sub", "does not allow"),
  ("${directory:DIR/sub:../token}", "", "not the name of a file"),
  (#"C:\users"#, "", "four hexadecimal digits"),
])
func aValueThatCannotBeMadeIsAnErrorWithoutTheValue(text: String, more: String, reason: String) throws {
  let error = try value("swordfish \(text)", with: providers + "\n" + more)
  #expect(error.hasPrefix("f:1: a has ") && error.contains(reason) && !error.contains("swordfish"), "\(error)")
}
