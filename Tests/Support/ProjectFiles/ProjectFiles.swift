import Foundation

/// A file or folder of the project, by its path from the project's root.
public func projectFile(_ path: String) -> URL {
  var root = URL(fileURLWithPath: #filePath)
  for _ in 0..<4 { root.deleteLastPathComponent() }
  return root.appendingPathComponent(path)
}
