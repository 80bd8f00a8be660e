/// The options of `up` that a data directory keeps from one start to the next.
package struct SavedOptions: Sendable, Equatable {
  /// One occurrence of a command-line option.
  package struct Entry: Sendable, Equatable {
    /// The option's name, without dashes.
    package var option: String
    /// The part before `=`, for options such as `--broker-property`.
    package var key: String?
    /// Nil for a flag.
    package var value: String?

    package init(_ option: String, key: String? = nil, value: String? = nil) {
      self.option = option
      self.key = key
      self.value = value
    }

    package init(_ property: BrokerProperty) {
      self.init(SavedOptions.propertyOption, key: property.name, value: property.value)
    }

    /// The name that `--unset` takes.
    package var name: String { key ?? option }

    /// Kafka has some durations in several units, and the finest unit wins. They count as one setting here, so that a
    /// saved `log.retention.ms` cannot override a new `log.retention.hours`.
    package var setting: String {
      switch name {
      case "log.retention.hours", "log.retention.minutes": "log.retention.ms"
      case "log.roll.hours": "log.roll.ms"
      case "log.roll.jitter.hours": "log.roll.jitter.ms"
      default: name
      }
    }
  }

  package static let propertyOption = "broker-property"

  package private(set) var entries: [Entry] = []

  package init(_ entries: [Entry] = []) { set(entries) }

  package var brokerProperties: [BrokerProperty] {
    entries.filter { $0.option == Self.propertyOption }.map { BrokerProperty($0.name, $0.value ?? "") }
  }

  package func value(of name: String) -> String? { entries.last { $0.name == name }?.value }

  /// Adds entries. They replace all earlier values of the same option or key.
  package mutating func set(_ new: [Entry]) {
    let settings = Set(new.map(\.setting))
    entries.removeAll { settings.contains($0.setting) }
    for entry in new {
      if entry.key != nil { entries.removeAll { $0.key == entry.key } }
      entries.append(entry)
    }
    // With a fixed order, an unchanged file is not written again, so `up` also works on a full disk.
    entries.sort { $0.name < $1.name }
  }

  package mutating func unset(where isRemoved: (Entry) -> Bool) { entries.removeAll(where: isRemoved) }

  /// Makes paths into a data directory follow that directory when it is moved or copied.
  func moved(from old: String, to new: String) -> SavedOptions {
    var result = self
    for (index, entry) in entries.enumerated() {
      guard let value = entry.value, value.hasPrefix(old + "/") else { continue }
      result.entries[index].value = new + value.dropFirst(old.count)
    }
    return result
  }
}

extension BrokerProperty {
  /// The same property with an absolute path, because a later start may have another working directory.
  package var withAbsolutePath: BrokerProperty {
    let isPath = name == "log.dirs" || name.hasSuffix(".location") && LocalFiles.exists(value)
    return isPath && !value.hasPrefix("$") ? BrokerProperty(name, LocalFiles.fromRoot(value)) : self
  }
}
