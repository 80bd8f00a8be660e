import Sinks

/// The present errors of a consumer, for its log and for dashboards. Each is reported once, also if it concerns a
/// thousand partitions.
struct Complaints {
  private let sink: Sink
  private let instance: Int
  private let directory: String
  private let say: (String) -> Void
  private var errors: SinkErrors
  /// The partitions of each error. Nil stands for the brokers.
  private var open: [String: Set<PartitionName?>] = [:]

  init(_ sink: Sink, instance: Int, directory: String, say: @escaping (String) -> Void) {
    self.sink = sink
    self.instance = instance
    self.directory = directory
    self.say = say
    errors = SinkErrors(of: sink, instance: instance, in: directory)
    // Clear old errors of earlier processes. If they still exist, they will be reported again.
    note()
  }

  var concernBrokers: Bool { open.values.contains { $0.contains(nil) } }

  mutating func add(_ text: String, about partition: PartitionName?) {
    guard open[text]?.contains(partition) != true else { return }
    let ended = forget(partition)
    let isNew = open[text] == nil
    open[text, default: []].insert(partition)
    if isNew {
      errors.count += 1
      say(Self.words(partition, text))
    }
    if isNew || ended { note() }
  }

  /// The partition works again, and so do the brokers.
  mutating func end(_ partition: PartitionName?) {
    guard !open.isEmpty else { return }
    let brokers = forget(nil)
    let own = forget(partition)
    if brokers { say("reading works again") }
    if own { say(Self.words(partition, "works again")) }
    if brokers || own { note() }
  }

  /// For partitions that this process no longer has.
  mutating func drop(_ partitions: some Sequence<PartitionName>) {
    if partitions.map({ forget($0) }).contains(true) { note() }
  }

  /// Call it each second. The partition that an error names may work again while others still have that error. And during
  /// a rebuild, two consumers of one process write the same file.
  mutating func renew() {
    if !open.isEmpty { note() }
  }

  /// True if it was the last partition of its error.
  private mutating func forget(_ partition: PartitionName?) -> Bool {
    guard let text = open.first(where: { $0.value.contains(partition) })?.key else { return false }
    open[text]?.remove(partition)
    guard open[text]?.isEmpty == true else { return false }
    open[text] = nil
    return true
  }

  private static func words(_ partition: PartitionName?, _ text: String) -> String {
    (partition.map { "\($0): " } ?? "") + text
  }

  private mutating func note() {
    errors.present = open.map { Self.words($0.value.compactMap(\.self).min(), $0.key) }.min()
    errors.note(for: sink, instance: instance, in: directory)
  }
}
