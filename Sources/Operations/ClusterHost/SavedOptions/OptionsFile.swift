import JSON
import Primitives

/// `options.json`, which stores the `SavedOptions`. It has a checksum and a copy, because a wrong retention deletes
/// records. Each change increments its generation, which exposes a stale file.
package struct OptionsFile {
  private struct Content {
    var generation: Int
    var options: SavedOptions
  }

  private let cluster: ClusterOptions
  private var paths: [String] { ["options.json", "options.json.copy"].map { "\(cluster.dataDirectory)/\($0)" } }

  package init(of cluster: ClusterOptions) {
    var cluster = cluster
    cluster.dataDirectory = (try? LocalFiles.absolute(cluster.dataDirectory)) ?? cluster.dataDirectory
    self.cluster = cluster
  }

  package var exists: Bool { paths.contains(where: LocalFiles.exists) }

  /// The options of the last start, even if that was made by a release that did not save them.
  package func read() throws(ClusterError) -> SavedOptions {
    let lastStart = LastStart(of: cluster)
    let newest = newest
    if newest == nil, let path = paths.first(where: { LocalFiles.exists($0) && LocalFiles.read($0) == nil }) {
      throw ClusterError(
        .environment,
        "cannot open \(path). If another user such as root has run `up`, take the directory back with `chown -R`")
    }
    guard newest != nil || !exists else {
      throw ClusterError(
        .environment, "\(paths[0]) and its copy are unreadable, corrupt or edited. Delete both, and run `up` again")
    }
    if newest == nil, lastStart.isUnknown { return SavedOptions([SavedOptions.lost]) }
    if lastStart.isOfEarlierRelease {
      var saved = newest?.options ?? SavedOptions()
      saved.set(lastStart.userProperties)
      return saved
    }
    if let newest, newest.generation >= lastStart.generation { return newest.options }
    return SavedOptions(lastStart.userProperties + [SavedOptions.lost])
  }

  /// Returns the generation that the file has now.
  @discardableResult
  package func write(_ saved: SavedOptions) throws(ClusterError) -> Int {
    let newest = newest
    var generation = max(newest?.generation ?? 0, LastStart(of: cluster).generation)
    if newest?.generation != generation || newest?.options != saved { generation = generation.adding(clamping: 1) }
    let entries = saved.entries.map { entry -> JSON in
      ["option": entry.option.json, "key": entry.key.json, "value": entry.value.json]
    }
    let content: JSON = [
      "directory": cluster.dataDirectory.json, "generation": .integer(generation), "options": .array(entries),
    ]
    let json: JSON = ["checksum": Self.checksum(of: content), "content": content]
    for path in paths { try LocalFiles.write(json.text() + "\n", to: path) }
    return generation
  }

  private var newest: Content? {
    paths.compactMap { LocalFiles.read($0).flatMap(decode) }.max { $0.generation < $1.generation }
  }

  /// Nil if the text is corrupt.
  private func decode(_ text: String) -> Content? {
    guard let json = try? JSON(parsing: text), let content = json["content"],
      json["checksum"] == Self.checksum(of: content), let directory = content["directory"]?.string,
      let options = content["options"]?.array
    else { return nil }
    let entries = options.map {
      SavedOptions.Entry($0["option"]?.string ?? "", key: $0["key"]?.string, value: $0["value"]?.string)
    }
    return Content(
      generation: content["generation"]?.integer ?? 0,
      options: SavedOptions(entries).moved(from: directory, to: cluster.dataDirectory))
  }

  private static func checksum(of content: JSON) -> JSON {
    var hash = ContentHash()
    hash.add(content.text().utf8)
    return .string(String(hash.value, radix: 16))
  }
}
