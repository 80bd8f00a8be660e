import ClusterHost
import CommandLineTool
import Consumers
import JSON
import Sinks
import Social

/// `streamsocial repartition`: copies the platform's topics to new ones with other numbers of partitions.
enum Repartition {
  private static let partitions = Option.integer(
    "partitions", in: 1...3000, default: 48, help: "The number of partitions of the new user-actions"
  ).required()
  private static let prefix = Option.text("to-prefix", "TEXT", help: "The prefix of the new topics' names")
    .required()
  private static let once = Option.flag("once", help: "Exit as soon as the existing records are copied")
  /// Each running gateway writes a probe every 5 s.
  private static let silence = Duration.seconds(12)

  static let command: Command = Command(
    "repartition", summary: "Copy the platform's events to new topics with more partitions, while it runs",
    discussion: """
      Start a second platform with --topic-prefix and another --data-dir. When it has caught up, send the users to it, and
      stop the old one. If you have imported, copy DIR/platform/import.db to the new directory.

      This command copies new events until the old topics have been silent for 12 s. An outage looks the same, so run it
      again with --once before you delete them. A new run continues where the last one ended. Do not run two of it
      at once. The new topics get the settings and the number of replicas of the old ones.
      """,
    options: [
      partitions.spec, prefix.spec, once.spec, ResultOptions.partialLog.spec, SharedOptions.bootstrapServers.spec,
      SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example(
        "streamsocial repartition --partitions 1000 --to-prefix v2.", "creates and fills v2.user-actions and the others"
      )
    ]
  ) { arguments in
    try ResultOptions.applyTopicPrefix(arguments)
    let (prefix, servers) = (arguments[prefix], try SharedOptions.servers(arguments))
    guard TopicPrefix.isValid(prefix) else { throw UsageError("--to-prefix \(TopicPrefix.rule)", path: arguments.path) }
    guard prefix != TopicPrefix.ofThisProcess else {
      throw UsageError(
        "--to-prefix is also the prefix of the old topics. Correct or remove --topic-prefix and $\(TopicPrefix.variable)",
        path: arguments.path)
    }
    let old = try await oldCounts(on: servers)
    // The copy would have to record a gap, which is permanent.
    try await ConsumerRepair.requireWholeLog([.userActions], arguments)
    let wanted = PartitionCounts(
      userActions: Int32(arguments[partitions]), contentInteractions: old[.contentInteractions],
      systemEvents: old[.systemEvents])
    let counts = try await PlatformTopics.counts(on: servers, creating: true, prefix: prefix, new: wanted)
    guard counts[.userActions] == wanted[.userActions] else {
      throw ClusterError(
        .notPossible,
        "\(prefix)user-actions exists with \(counts[.userActions]) partitions. Use this number, or another --to-prefix")
    }
    var copies: [TopicCopy] = []
    for topic in SocialTopic.allCases {
      copies.append(try await TopicCopy(topic, to: prefix, counts, servers: servers))
    }
    try await follow(&copies, once: arguments[once]) {
      let start = ClusterPlace.servers(servers).command(
        "platform --topic-prefix \(prefix) --data-dir NEW --gateway-port 8082")
      Terminal.printError("The present events are copied. Start the new platform, with your other options:\n  \(start)")
    }
    let written = copies.reduce(0) { $0 + $1.written }
    let json: JSON = ["copied": written.json, "prefix": prefix.json, "partitions": counts[.userActions].json]
    Terminal.print(
      arguments[SharedOptions.output] == "json" ? json.text() : "Events copied by this run: \(Text.grouped(written))")
    return .success
  }

  private static func oldCounts(on servers: String) async throws -> PartitionCounts {
    do {
      return try await PlatformTopics.counts(on: servers, creating: false)
    } catch ConsumerError.topicMissing(let name) {
      throw ClusterError(.notPossible, "there is no topic \(name) to copy. Check -b and --topic-prefix")
    }
  }

  private static func follow(_ copies: inout [TopicCopy], once: Bool, caughtUp: () -> Void) async throws {
    var (line, printedAt) = (ProgressLine(), ContinuousClock.now)
    defer { line.clear() }
    var isAnnounced = false
    var namedGaps: Set<String> = []
    func show(_ text: String) {
      line.show(text)
      guard !Terminal.errorIsTerminal, .now - printedAt >= .seconds(5) else { return }
      printedAt = .now
      Terminal.printError(text)
    }
    var news: (read: Int, at: ContinuousClock.Instant)?
    while true {
      let begun = ContinuousClock.now
      for (index, topic) in SocialTopic.allCases.enumerated() {
        try await copies[index].copyToTheEnd { copy in
          show("\(topic.name): \(Text.grouped(copy.written)) events copied, \(Text.grouped(copy.remaining)) to read")
        }
      }
      for gap in copies.flatMap(\.gaps).sorted() where namedGaps.insert(gap).inserted {
        line.clear()
        Terminal.printError("warning: the copy lacks events that \(gap) has lost, possibly blocks and deletions")
      }
      let read = copies.reduce(0) { $0 + $1.read }
      let isHeldBack = copies.contains(where: \.isHeldBack)
      if isHeldBack {
        show("Waiting for the end of an open transaction")
      } else if !isAnnounced {
        line.clear()
        caughtUp()
        isAnnounced = true
      }
      if news?.read != read || isHeldBack { news = (read, .now) }
      if once && !isHeldBack || news.map({ begun - $0.at >= silence }) == true { return }
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
