import Foundation
import ProjectFiles

/// Bytes that Apache Kafka 4.3.1 has written, in `Tests/Vectors`.
public enum VectorFiles {
  public static let root = projectFile("Tests/Vectors")

  /// The folders with messages and stored records.
  public static func messageFolders() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: root.path)
      .filter { $0 == "messages" || $0.hasSuffix("-records") }.sorted()
  }

  public static func names(_ folder: String) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: root.appendingPathComponent(folder).path)
      .filter { $0.hasSuffix(".ndjson") }.sorted()
  }

  public static func rows(_ path: String) throws -> [[String: Any]] {
    let text = try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    return try text.split(separator: "\n").compactMap {
      try JSONSerialization.jsonObject(with: Data($0.utf8)) as? [String: Any]
    }
  }

  public static func bytes(hex: String) -> [UInt8] {
    let digits = Array(hex.utf8)
    func value(_ c: UInt8) -> UInt8 { c < 58 ? c - 48 : c - 87 }
    return stride(from: 0, to: digits.count - 1, by: 2).map { value(digits[$0]) << 4 | value(digits[$0 + 1]) }
  }
}
