import Histories
import Machine
import Primitives

/// The file in a log directory that has the `Lineage.choice` with which its broker last owned the bucket. Commands for
/// a stopped node have no metadata, and see from it whether another history has claimed the bucket since.
package struct ChoiceFile {
  private let path: String
  private let files: any FileSystem

  package init(in directory: String, _ files: any FileSystem) {
    path = directory + "/bucket-choice"
    self.files = files
  }

  /// 0 if the file is missing or damaged, which is the safe side.
  private var choice: Int64 {
    (try? files.contents(of: path)).flatMap { Int64(String(decoding: $0, as: UTF8.self)) } ?? 0
  }

  package func write(_ choice: Int64) { try? files.replace(path, with: Array("\(choice)".utf8), durable: false) }

  /// Whether records below `offset` were uploaded after a choice that this directory does not know.
  package func isOutdated(by manifest: Manifest, below offset: Offset) -> Bool {
    let known = choice
    return manifest.provenance.authors.contains { $0.from < offset && $0.stamp.choice > known }
  }
}
