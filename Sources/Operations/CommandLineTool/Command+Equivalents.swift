extension Command {
  /// The end of the error for an unknown command that has another name here, or nil. Call it on the root command.
  ///
  /// - Parameter path: the names of the commands that were recognized, beginning with the root.
  /// - Parameter words: the rest of the command line.
  func equivalentHint(path: [String], words: ArraySlice<String>) -> String? {
    // Kafka's tools take their action as an option in any position.
    let actions: [String] =
      words.first?.hasPrefix("-") == true ? words.filter { $0.hasPrefix("--") } : Array(words.prefix(1))
    for word in actions {
      let bare = word.replacing(/^--|^kafka-|\.sh$/, with: "")
      let typed = (path.dropFirst() + [bare]).joined(separator: " ")
      var found = equivalents.filter { $0.value.contains(typed) }.keys.sorted()
      if word.hasPrefix("kafka-"), subcommands.contains(where: { $0.name == typed }) { found.append(typed) }
      if !found.isEmpty { return ". Did you mean \(found.map { "\(name) \($0)" }.joined(separator: " or "))?" }
    }
    return nil
  }
}
