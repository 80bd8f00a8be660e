import EventLoop
import JSON
import KafkaClient
import Machine
import PostgresResults
import Primitives
import Results
import Sinks
import Social

/// Writes probes with the producer of users' events, and looks for them in the consumers' results. It runs on the loop's
/// thread.
///
/// A probe has the type `probe`, which the catalogue does not have. Consumers of every version only count such records
/// in their table `unknown`, and streams skip them. So users see nothing of it.
final class Probe {
  /// The number of a probe in the producer's reports. Users' events have smaller ones.
  private static let number = 1 << 48
  private static let key = Array("probe".utf8)

  private struct Reading: Sendable {
    var sink: Sink
    /// Nil if the results cannot be read.
    var progress: [PartitionName: SocialReader.Progress]?
    var aside: SocialReader.Aside?
    var errors: Int
  }

  private let loop: EventLoop
  private let reader: SocialReader
  private let answers: Answers
  private var database: DatabaseWatch?
  private let say: @Sendable (String) -> Void
  private var timer: (any Timer)?
  private var isReading = false
  private var hasReadTimeline = false
  private var isBuildingTimeline: Bool = false
  private var asides = AsideWatch()
  private var errors: [Sink: Int] = [:]
  private(set) var core = ProbeCore()
  /// Nil until the topics were found.
  var cluster: (producer: GatewayProducer, counts: PartitionCounts)?

  var eachSecond: () -> Void = {}
  /// For other regular queries. Beside the probe's own, each would keep a further connection to the database open.
  var afterReading: () -> Void = {}

  /// Whether the gateway can answer reads, for load balancers.
  var isReadable: Bool {
    (database?.isReadable ?? (hasReadTimeline && !isBuildingTimeline))
      && Sink.allCases.allSatisfy { core.results(of: $0).isReadable }
  }

  /// `name` tells the gateway from others.
  init(
    _ loop: EventLoop, _ reader: SocialReader, _ answers: Answers, name: String,
    say: @escaping @Sendable (String) -> Void
  ) {
    self.loop = loop
    self.reader = reader
    self.answers = answers
    database = reader.place.database.map { DatabaseWatch($0, name: name) }
    self.say = say
    timer = loop.timer { [weak self] in self?.tick() }
    timer?.start(after: .zero, every: .milliseconds(1000))
  }

  func close() {
    timer?.close()
    afterReading = {}
  }

  /// Finds the probe's result among the producer's reports.
  func take(_ reports: [DeliveryReport]) {
    guard let report = reports.first(where: { $0.number == Self.number }) else { return }
    let partition = PartitionName(.userActions, report.partition)
    guard report.error != 0 else {
      answers.freshness.stored(partition, report.offset, at: MonotonicClock.nanoseconds / 1_000_000)
      return core.stored(at: LogPlace(partition, offset: report.offset))
    }
    core.failed(
      "the brokers did not store a probe (\(ClientError.name(of: report.error)))",
      isStandby: report.error == ErrorCode.policyViolation.rawValue)
  }

  private func tick() {
    if let partition = core.tick(partitions: cluster?.counts[.userActions]) { write(to: partition) }
    readResults()
    eachSecond()
  }

  private func write(to partition: PartitionName) {
    guard let producer = cluster?.producer else { return }
    let now = EventLoop.wallClockMilliseconds
    var random = SystemRandomNumberGenerator()
    let value = Array(#"{"id":"\#(EventID(milliseconds: now, using: &random))","type":"probe"}"#.utf8)
    let failure = value.withUnsafeBytes { value -> String? in
      do throws(ClientError) {
        let isQueued = try producer.send(
          value, key: Self.key, topic: partition.topic.rawValue, partition: partition.partition, headers: [],
          timestamp: now, number: Self.number)
        return isQueued ? nil : "too many events are waiting for the brokers"
      } catch { return "\(error)" }
    }
    if let failure { core.failed(failure) }
  }

  // MARK: - Reading back

  private func readResults() {
    guard !isReading else { return }
    isReading = true
    let (reader, database, totals) = (reader, database, asides.totals)
    loop.offload {
      let readings = Sink.allCases.map { sink in
        let progress = try? reader.readableProgress(of: sink)
        let grown = progress?.first { $0.value.asides > totals[sink]?[$0.key] ?? 0 }?.key
        return Reading(
          sink: sink, progress: progress, aside: grown.flatMap { try? reader.newestAside(of: sink, in: $0) },
          errors: reader.errors(of: sink).count)
      }
      return (readings, database?.renewed(), reader.isBuildingTimelineFiles)
    } then: { [self] readings, database, isBuilding in
      isBuildingTimeline = isBuilding
      self.database = database
      isReading = false
      for reading in readings { take(reading) }
      afterReading()
    }
  }

  private func take(_ reading: Reading) {
    let sink = reading.sink
    errors[sink] = reading.errors
    if sink == .timeline, reading.progress != nil { hasReadTimeline = true }
    core.read(sink, reading.progress, behind: reading.progress.flatMap { answers.behind(sink, $0) })
    guard let progress = reading.progress else { return }
    let wasQuiet = asides.recent(at: core.seconds) == nil
    asides.read(sink, progress, aside: reading.aside, at: core.seconds)
    if wasQuiet, let aside = asides.recent(at: core.seconds)?.newest {
      say("\(sink.rawValue) has quarantined \(aside.partition)@\(aside.offset): \(aside.reason)")
    }
  }

  // MARK: - Report

  /// Writes the members `results`, `database` and `set_aside` of `/health/ready`.
  func report(to json: inout JSONWriter) {
    json.name("results")
    json.list(Sink.allCases) { report($1, to: &$0) }
    database?.report(to: &json)
    json.name("set_aside")
    guard let (count, newest) = asides.recent(at: core.seconds) else { return json.value(.null) }
    json.open("{")
    json.member("count", count)
    json.member("topic", newest.partition.topic.name)
    json.member("partition", newest.partition.partition)
    json.member("offset", newest.offset)
    json.member("reason", newest.reason)
    json.close("}")
  }

  private func report(_ sink: Sink, to json: inout JSONWriter) {
    let results = core.results(of: sink)
    json.open("{")
    json.member("consumer", sink.rawValue)
    json.member("group", database == nil ? sink.fileGroup : database?.groups[sink])
    json.member("behind_ms", results.behindMilliseconds)
    json.member("stale", results.isStale)
    json.member("readable", results.isReadable && !(sink == .timeline && database?.staysBehindLog == true))
    json.member("set_aside_total", asides.totals[sink]?.values.reduce(0, +))
    json.member("errors_total", errors[sink] ?? 0)
    json.close("}")
  }
}
