import Erasure
import KafkaClient
import Primitives
import Sinks
import Social

/// Writes the bookmarks for the saves that gateways of release 0.4 and earlier have stored without one.
///
/// Every gateway that reads the log runs it at its start. It may be interrupted or repeated, and several may run at
/// once: a bookmark has the id of its save, so it undoes no later `unsave`.
package struct SaveUpgrade {
  private let servers: String
  private let counts: PartitionCounts
  private let results: SocialReader
  private let source: [UInt8]
  private var writer: TopicWriter?
  private var written = 0

  private static let clientID = "streamsocial-saves"
  /// A shorter log is read again at the next start, so that a new platform's log has only its users' events.
  private static let recordsWorthNoting: Int64 = 100_000

  /// The event that says that the work is done. The results remember it, but no answer shows it.
  private static var completion: Event {
    let user = UserID("streamsocial saves") ?? .nobody
    let post = PostID(author: user, id: EventID(milliseconds: 1, random: (0, 0)))
    var event = Event(id: EventID(milliseconds: 2, random: (0, 0)), user: user, .unsave(post))
    event.isImported = true
    return event
  }

  /// `source` is the gateways' `ce_source`.
  package init(servers: String, _ counts: PartitionCounts, _ results: SocialReader, source: [UInt8]) {
    self.servers = servers
    self.counts = counts
    self.results = results
    self.source = source
  }

  /// Runs until the work is done, or the task is cancelled.
  package mutating func run(say: (String) -> Void) async {
    var failures = 0
    while !Task.isCancelled {
      do {
        let begunAt = WallClock.milliseconds
        if try await unknown(among: [Self.completion]).isEmpty { return }
        let length: Int64 = try await copySaves(before: begunAt)
        if written > 0 { say("added earlier saves to the lists of saved posts: \(written)") }
        if length >= Self.recordsWorthNoting { try await write([Self.completion]) }
        return
      } catch {
        failures += 1
        writer = nil
        // The first failures are usual while the brokers or the consumers start.
        if failures == 10 { say("cannot add earlier saves to the lists of saved posts: \(error); retrying") }
        try? await Task.sleep(for: .seconds(min(failures * failures, 600)))
      }
    }
  }

  /// Later saves have come with their bookmarks. Returns the number of records in the log.
  private mutating func copySaves(before time: Int64) async throws -> Int64 {
    var length: Int64 = 0
    let logs = BrokerLogs(servers: servers, clientID: Self.clientID)
    let histories = Histories(servers: servers)
    for number in 0..<counts[.contentInteractions] {
      let partition = PartitionName(.contentInteractions, number)
      let end = try await WorkerThread.run { try logs.offset(of: .events(partition), at: .stable) }
      guard end > 0 else { continue }
      var next = try await histories.beginning(of: partition).first
      length += end
      while next < end {
        try Task.checkCancellation()
        let piece = try await histories.read(partition, from: next)
        guard piece.next > next else { throw ErasureError.openTransaction(.events(partition)) }
        try await copy(piece.records.filter { $0.timestamp < time }.compactMap(bookmark))
        next = piece.next
      }
    }
    return length
  }

  /// Nil unless the record is a save that a gateway has written, and that is not erased.
  private func bookmark(for record: StoredRecord) -> Event? {
    guard let value = record.value, value.withUnsafeBytes({ $0.has("save") }), !Blank.isMarked(value),
      record.headers.contains(where: { $0.value == source })
    else { return nil }
    return (try? Event(json: value))?.lastingCopy
  }

  private mutating func copy(_ bookmarks: [Event]) async throws {
    if bookmarks.isEmpty { return }
    // Earlier gateways did not put its post in the place of a share.
    let references = Set(bookmarks.compactMap(\.about).map(PostReference.id))
    let originals = try await WorkerThread.run { [results] in try results.originals(references) }
    let resolved = bookmarks.map { bookmark in
      var bookmark = bookmark
      if let post = bookmark.about, let original = originals[.id(post)] { bookmark.action = .bookmark(original) }
      return bookmark
    }
    try await write(unknown(among: resolved))
  }

  private func unknown(among events: [Event]) async throws -> [Event] {
    try await WorkerThread.run { [results] in try results.withUnknownBonds(among: events) }
  }

  private mutating func write(_ events: [Event]) async throws {
    if events.isEmpty { return }
    if writer == nil {
      writer = try await TopicWriter(
        SocialTopic.userActions.nameInCluster, servers: servers, clientID: Self.clientID, codec: .lz4)
    }
    let records = events.map { event in
      let route = event.route(counts)
      return TopicWriter.Record(
        partition: route.partition, key: route.key, value: event.json,
        headers: event.headers(source: source).map { ($0.name, $0.value) }, timestamp: WallClock.milliseconds)
    }
    _ = try await writer?.write(records)
    written += records.count
  }
}
