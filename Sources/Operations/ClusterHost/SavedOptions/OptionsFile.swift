import JSON

/// `options.json`, which stores the `SavedOptions`, one to a line. The operator may edit it while the cluster is down.
package struct OptionsFile {
  private let cluster: ClusterOptions
  package var path: String { "\(cluster.dataDirectory)/options.json" }

  package init(of cluster: ClusterOptions) {
    var cluster = cluster
    cluster.dataDirectory = (try? LocalFiles.absolute(cluster.dataDirectory)) ?? cluster.dataDirectory
    self.cluster = cluster
  }

  package var exists: Bool { LocalFiles.exists(path) }

  /// The options of the last start. Throws if they are lost, because the defaults may delete or expose data.
  package func read() throws(ClusterError) -> SavedOptions {
    let remedy = "Or repeat all options of `up`, such as --broker-property and --tokens, and add --reset-options"
    guard exists else {
      if let recovered = UnsavedOptions(of: cluster).recovered { return recovered }
      throw ClusterError(.environment, "\(path) with the saved options is missing. Put it back. \(remedy)")
    }
    guard let text = LocalFiles.read(path) else {
      throw ClusterError(
        .environment,
        "cannot open \(path). If another user such as root has run `up`, take the directory back with `chown -R`")
    }
    guard let options = decode(text) else {
      let example = #"{"options": [{"option": "broker-property", "key": "num.partitions", "value": "6"}]}"#
      throw ClusterError(.environment, "\(path) is not JSON of the form \(example). Correct it. \(remedy)")
    }
    return options
  }

  package func write(_ saved: SavedOptions) throws(ClusterError) {
    let lines = saved.entries.map { entry -> String in
      let members: [(String, JSON)] = [
        ("option", entry.option.json), ("key", entry.key.json), ("value", entry.value.json),
      ]
      return "\n  " + JSON.object(members.filter { $0.1 != .null }).text()
    }
    let directory = cluster.dataDirectory.json.text()
    try LocalFiles.write("{\"directory\": \(directory), \"options\": [\(lines.joined(separator: ","))\n]}\n", to: path)
    try Self.removeCopy(of: path)
  }

  /// Nil if the text is malformed.
  private func decode(_ text: String) -> SavedOptions? {
    guard let json = (try? JSON(parsing: text)).map(Self.withoutChecksum), let objects = json["options"]?.array else {
      return nil
    }
    let entries = objects.compactMap(Self.entry)
    guard entries.count == objects.count else { return nil }
    let directory = json["directory"]?.string ?? cluster.dataDirectory
    return SavedOptions(entries).moved(from: directory, to: cluster.dataDirectory)
  }

  private static func entry(_ json: JSON) -> SavedOptions.Entry? {
    guard case .object(let members) = json, let option = json["option"]?.string,
      members.allSatisfy({ ["option", "key", "value"].contains($0.0) && ($0.1.string != nil || $0.1 == .null) })
    else { return nil }
    let entry = SavedOptions.Entry(option, key: json["key"]?.string, value: json["value"]?.string)
    return option == SavedOptions.propertyOption && (entry.key == nil || entry.value == nil) ? nil : entry
  }
}
