import Primitives
import Sinks
import Social

/// The steps that destroy data.
extension ErasurePass {
  private typealias Editions = [(partition: PartitionName, edition: Edition)]

  /// The size of the padding before an edition.
  private static let paddingBytes: Int64 = 1024

  /// Deletes what the editions have replaced, except where their horizons are `erased` already.
  func remove(upTo plan: Journal.Plan, after erased: [PartitionName: Int64]) throws {
    let newest: Editions = try newestEditions()
    for (partition, cut) in plan.cuts.sorted(by: { $0.key < $1.key }) where plan.archived.contains(partition) {
      guard newest.contains(where: { $0.partition == partition && $0.edition.cut.offset >= cut.offset }) else {
        throw ErasureError.editionLost(partition)
      }
    }
    // The journal of a promoted standby may be ahead of its logs, so the log's start counts, too.
    let editions = try newest.filter {
      try $1.cut.horizon > erased[$0] ?? 0 || $1.cut.offset > site.offset(of: .events($0), at: .start)
    }
    // Another eraser's edition may have a later truncation point, and yet an earlier horizon.
    for (partition, edition) in editions {
      guard let cut = plan.cuts[partition], edition.cut.offset < cut.offset || edition.cut == cut else {
        throw ErasureError.contested
      }
    }
    let survivors = try readBack(editions)
    try waitForReaders(editions, cuts: plan.cuts)
    for (partition, edition) in editions {
      invariant(edition.first <= edition.cut.offset, "the edition of \(partition) does not reach its cut")
      invariant(edition.cut.offset <= plan.cuts[partition]?.offset ?? -1, "\(partition) is deleted beyond its plan")
    }
    site.report("deleting the old records")
    try site.deleteRecords(before: Dictionary(uniqueKeysWithValues: editions.map { (.events($0), $1.cut.offset) }))
    try site.deleteRecords(
      before: Dictionary(uniqueKeysWithValues: editions.map { (.history($0), $1.places.lowerBound) }))
    try clean(editions, survivors)
    try waitForDisks(editions)
  }

  /// Cleans only the results. A standby needs this, because its logs follow their source, but its results do not.
  package func cleanResults() throws {
    let editions = try newestEditions()
    try clean(editions, try readBack(editions))
  }

  private func newestEditions() throws -> Editions {
    try partitions.compactMap { partition in try Edition.newest(of: partition, in: site).map { (partition, $0) } }
  }

  /// Throws unless every edition is as it was written. Returns what the records still have.
  private func readBack(_ editions: Editions) throws -> Survivors {
    let gapEnds: [Int64] = editions.filter { $0.partition.topic == .userActions }.map(\.edition.completeSince)
    let survivors = try Survivors(counts: counts, now: site.now, completeSince: gapEnds.max() ?? 0)
    for partition in editions.isEmpty ? [] : partitions {
      let edition = editions.first { $0.partition == partition }?.edition
      guard edition != nil || partition.topic == .userActions else { continue }
      site.report("checking \(partition)")
      var log = try edition.map { try EventLog($0, of: partition, in: site) } ?? EventLog(partition, in: site)
      let end = max(log.start, try site.offset(of: .events(partition), at: .stable))
      try log.each(in: log.first..<(partition.topic == .userActions ? end : log.start)) { record in
        try survivors.note(record, of: partition)
      }
      // If the edition has vanished meanwhile, the records came from the log.
      guard log.edition?.cut.offset ?? 0 >= edition?.cut.offset ?? 0 else {
        throw ErasureError.damagedEdition(partition)
      }
    }
    return survivors
  }

  /// Waits until every reader has what will be deleted. Throws if one lacks records, and does not move.
  private func waitForReaders(_ editions: Editions, cuts: [PartitionName: Cutoff], onlyResults: Bool = false) throws {
    var forGroups: [LogName: Int64] = [:]
    // A mirror needs the truncation markers, too, because they show that the editions belong to its logs.
    var forCopies = Dictionary(uniqueKeysWithValues: cuts.map { (LogName.events($0), $1.offset + 1) })
    for (partition, edition) in editions {
      forGroups[.events(partition)] = edition.needed
      forCopies[.events(partition)] = edition.cut.offset + 1
      if flaw("a mirror may lack the edition") { continue }
      forCopies[.history(partition)] = edition.places.upperBound + 1
    }
    var last = (lacking: Int64.max, time: site.now)
    while !editions.isEmpty {
      var behind: [(reader: LogReader.Name, log: LogName, lacking: Int64)] = []
      for reader in try site.readers() {
        if flaw("a group may lose records"), case .group = reader.name { continue }
        let needs: [LogName: Int64] =
          switch reader.name {
          case .results: forGroups
          case .group: onlyResults ? [:] : forGroups
          case .mirror, .replicas: onlyResults ? [:] : forCopies
          }
        for (log, position) in reader.positions where position < needs[log] ?? 0 {
          behind.append((reader.name, log, (needs[log] ?? 0) - position))
        }
      }
      guard let worst = behind.max(by: { ($0.lacking, "\($0.log)") < ($1.lacking, "\($1.log)") }) else { return }
      let lacking = behind.reduce(0) { $0.adding(clamping: $1.lacking) } as Int64
      if lacking < last.lacking { last = (lacking, site.now) }
      guard site.now < last.time + periods.forReaders else { throw ErasureError.readerBehind(worst.reader, worst.log) }
      site.report("waiting for \(worst.reader)")
      try site.pause(milliseconds: 500)
    }
  }

  private func clean(_ editions: Editions, _ survivors: Survivors) throws {
    // A rebuild may have read the old records just before their deletion.
    try waitForReaders(editions, cuts: [:], onlyResults: true)
    site.report("cleaning the results")
    var horizons = Dictionary(uniqueKeysWithValues: editions.map { ($0, $1.cut.horizon) })
    // Results keep copies of invalid records that have expired in the log, where no edition can redact them.
    for partition in partitions where partition.topic != .userActions {
      let start = try site.offset(of: .events(partition), at: .start)
      if start > 0, horizons[partition] == nil { horizons[partition] = start }
    }
    try site.clean(survivors.cleaning(horizons: horizons))
  }

  /// Waits until no replica is larger than what clients can read. Then none has an older segment.
  private func waitForDisks(_ editions: Editions) throws {
    var readable: [LogName: (bytes: Int64, next: Int64)] = [:]
    for (partition, edition) in editions {
      readable[.events(partition)] = (edition.slackBytes, 0)
      readable[.history(partition)] = (Self.paddingBytes, 0)
    }
    let began = site.now
    while true {
      let logs = readable.keys.sorted { "\($0)" < "\($1)" }
      let sizes = logs.isEmpty ? [:] : try site.sizes(of: logs)
      for log in logs {
        guard let known = readable[log] else { continue }
        let more = try site.bytes(of: log, at: known.next..<max(known.next, site.offset(of: log, at: .stable)))
        let bytes = known.bytes + more.count
        readable[log] = sizes[log] ?? .max <= bytes ? nil : (bytes, more.next)
      }
      guard let log = logs.first(where: { readable[$0] != nil }) else { return }
      guard site.now < began + periods.forDisks else { throw ErasureError.stillOnDisk(log) }
      site.report("waiting until the brokers have removed the old segments of \(log)")
      try site.pause(milliseconds: min(max(250, (site.now - began) / 8), 10_000))
    }
  }
}
