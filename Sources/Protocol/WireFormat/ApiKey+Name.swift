extension ApiKey {
  /// Kafka's name, for example `Fetch`.
  public var name: String {
    let name = "\(self)"
    return name.prefix(1).uppercased() + name.dropFirst()
  }
}
