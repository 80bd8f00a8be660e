import CommandLineTool

/// Draws a report for the terminal (`streamsocial top`). Pure. Cleans every name from outside.
///
/// From top to bottom: the verdict, the most important facts, small charts of the last minute, brokers, alerts with
/// what to do, and consumer groups. A question mark means unknown. If the terminal has too few lines, it first leaves
/// out groups and then alerts, and says how many are missing.
public struct TopScreen: Sendable {
  public var width: Int
  public var height: Int
  public var coloured: Bool

  public init(width: Int, height: Int, coloured: Bool) {
    self.width = max(20, width)
    self.height = max(5, height)
    self.coloured = coloured
  }

  /// The lines of the whole screen. They take at most `height` rows, and only commands are wider than `width`. If `now`
  /// (milliseconds since 1970) is given and the report is older than three seconds, it is shown as stale.
  public func lines(_ report: MonitorReport, now: Int64? = nil) -> [String] {
    drawn(report, now: now).map { $0.rendered(width: width, coloured: coloured) }
  }

  /// The same lines as a text that replaces those on a terminal, from the cursor on.
  public func frame(_ report: MonitorReport, now: Int64? = nil) -> String {
    // Erases before it writes: after a full row, the cursor is still on the last character.
    drawn(report, now: now).map { line in
      let erase = line.rows(width: width) > 1 ? "\u{1B}[J" : "\u{1B}[K"
      return "\(erase)\(line.rendered(width: width, coloured: coloured))\r\n"
    }.joined()
  }

  private func drawn(_ report: MonitorReport, now: Int64?) -> [TopText] {
    let model = report.model
    var lines = verdict(model, now: now)
    lines += tiles(model)
    lines += TopSparkline.lines(report.timeline, width: width)
    lines.append(TopText())
    if let racks = GrowthTable.racks(model, withRates: true) { lines += racks.lines(width: width) + [TopText()] }
    // Many brokers leave half of the remaining lines to alerts and groups.
    lines += brokers(model, most: model.hasManyBrokers ? max(1, min(ClusterModel.fewBrokersMax, (height - lines.count) / 2 - 2)) : .max)
    if let controllers = GrowthTable.controllers(model) { lines += [TopText()] + controllers.lines(width: width) }
    if let mirrors = GrowthTable.mirrors(model) { lines += [TopText()] + mirrors.lines(width: width) }
    if let moves = model.moves, moves.isUnderWay {
      lines += [TopText()] + TopText.wrapped(moves.sentence, width: width, lines: 2).map { TopText($0) }
      if height - lines.count > 14, let table = GrowthTable.moves(moves) { lines += table.lines(width: width) }
    }
    let alerts = alerts(report.alerts, at: model.at)
    let shares = GrowthTable.shareGroups(model, most: 5).map { $0.lines(width: width) + [TopText()] } ?? []
    let groups = shares + groups(model)
    let left = height - lines.count
    // Alerts get at least two thirds of the space, and all space that groups do not need.
    let forAlerts = max(left * 2 / 3, left - groups.count - 1)
    for (block, most) in [(alerts, forAlerts), (groups, Int.max)] where !block.isEmpty {
      let room = min(most, height - rows(lines)) - 1
      guard room >= 2 else { continue }
      lines.append(TopText())
      lines += rows(block) <= room ? block : beginning(of: block, rows: room - 1) + [TopText("  … and more", .dim)]
    }
    return Array(lines.prefix(height))
  }

  private func rows(_ lines: [TopText]) -> Int { lines.reduce(0) { $0 + $1.rows(width: width) } }

  /// The first lines, as many as fit into `rows`.
  private func beginning(of lines: [TopText], rows: Int) -> ArraySlice<TopText> {
    var left = rows
    return lines.prefix { line in
      left -= line.rows(width: width)
      return left >= 0
    }
  }

  /// The firing alerts, with what to do. Empty if there are none. `at`: milliseconds since 1970.
  public func lines(_ list: AlertList, at: Int64) -> [String] {
    alerts(list, at: at).map { $0.rendered(width: width, coloured: coloured) }
  }

  /// A snapshot is not limited to a screen, so its sentences are complete.
  private var isSnapshot: Bool { height >= 1_000 }

  // MARK: - Blocks

  private func verdict(_ model: ClusterModel, now: Int64?) -> [TopText] {
    let (icon, style) = Self.look(model.verdict.word)
    var lines = TopText.wrapped(model.verdict.sentence, width: width - 2, lines: isSnapshot ? 10 : 3).enumerated().map {
      TopText("\($0.offset == 0 ? icon : " ") \($0.element)", style)
    }
    if let now, now - model.at > 3_000 {
      lines.insert(TopText("STALE: nothing new for \(Phrase.time(Double(now - model.at)))", .red), at: 0)
    }
    return lines
  }

  private func tiles(_ model: ClusterModel) -> [TopText] {
    let serving = model.brokers.count(where: \.serves)
    let target = model.traffic.targetPerSecond.map { " of \(Self.figure($0))" } ?? ""
    var tiles: [(text: String, style: Terminal.Style?)] = [
      ("brokers \(serving)/\(model.brokers.count)", serving < model.brokers.count ? .red : nil),
      ("controller \(model.controller.id.map { "\($0)" } ?? "?")", model.controller.id == nil ? .red : nil),
      (
        "tolerates \(Self.count(model.tolerance.failures, "more failure"))",
        model.tolerance.failures == 0 ? .yellow : nil
      ),
      ("offline \(Self.count(model.partitions.offline))", (model.partitions.offline ?? 0) > 0 ? .red : nil),
      (
        "under min ISR \(Self.count(model.partitions.underMinISR))",
        (model.partitions.underMinISR ?? 0) > 0 ? .red : nil
      ),
      (
        "under-replicated \(Self.count(model.partitions.underReplicated))",
        (model.partitions.underReplicated ?? 0) > 0 ? .yellow : nil
      ),
      ("events/s \(Self.figure(model.traffic.eventsInPerSecond))\(target)", nil),
      ("produce \(model.canary.producePercentile50.map { Phrase.time($0) } ?? "?")", nil),
    ]
    if model.racks != nil {
      tiles.insert(("\(Self.count(model.tolerance.racks, "rack")) may fail", model.tolerance.racks == 0 ? .yellow : nil), at: 3)
    }
    var lines: [TopText] = [TopText()]
    var used = 0
    for tile in tiles {
      let size = TopText.columns(tile.text) + (used == 0 ? 0 : 3)
      if used + size > width, used > 0 {
        lines.append(TopText())
        used = 0
      }
      if used > 0 { lines[lines.count - 1].add(" · ", .dim) }
      lines[lines.count - 1].add(tile.text, tile.style)
      used += size
    }
    return lines
  }

  private func brokers(_ model: ClusterModel, most: Int) -> [TopText] {
    let hasRacks = model.racks != nil
    var table = TopTable(
      ["BROKER"] + (hasRacks ? ["RACK"] : [])
        + ["STATE", ">SINCE", "ROLE", ">LEADERS", ">IN SYNC", ">EVENTS/S", ">PRODUCE", ">MEMORY", ">DISK FREE"])
    let shown = model.listedBrokers.prefix(most)
    for broker in shown {
      let probe = model.canary.brokers.first { $0.id == broker.id }
      // If the round used another broker, it says nothing about this one.
      let time = probe?.ok == nil ? nil : probe?.produceMilliseconds
      let produce = probe?.ok == false ? probe?.error ?? "fails" : time.map { Phrase.time($0) } ?? "?"
      let style: Terminal.Style? =
        switch broker.state {
        case .running: nil
        case .failed: .red
        default: .yellow
        }
      let name = ["\(broker.id)"] + (hasRacks ? [broker.rack ?? "-"] : [])
      // Whole seconds, so that the columns keep their widths.
      let lasted = Phrase.time(Double(max(0, model.at - broker.stateSince) / 1_000 * 1_000))
      table.add(
        name + [
          broker.state.rawValue, broker.wasSeenToBegin ? lasted : "> \(lasted)", broker.role,
          "\(broker.leaders)", "\(broker.inSyncReplicas)/\(broker.replicas)", Self.figure(broker.eventsInPerSecond),
          produce, broker.residentBytes.map { Phrase.bytes(Double($0)) } ?? "?",
          broker.diskFreeBytes.map { Phrase.bytes(Double($0)) } ?? "?",
        ], style)
    }
    guard shown.count < model.brokers.count else { return table.lines(width: width) }
    let more = TopText("  … and \(Phrase.count(model.brokers.count - shown.count, "more broker"))", .dim)
    return shown.isEmpty ? [] : table.lines(width: width) + [more]
  }

  private func alerts(_ alerts: AlertList, at: Int64) -> [TopText] {
    let ofBrokers = alerts.firing.filter { $0.subject?.hasPrefix("broker ") == true }
    return alerts.firing.flatMap { alert -> [TopText] in
      // When a rack fails, the first of its brokers stands for all.
      let alike = ofBrokers.filter { $0.name == alert.name && $0.state == alert.state }
      let others = alike.count > 3 ? alike.dropFirst() : []
      if others.contains(where: { $0.id == alert.id }) { return [] }
      let severity = alert.state == .recovered ? .info : alert.severity
      let style: Terminal.Style? = severity == .critical ? .red : severity == .warning ? .yellow : nil
      var line = TopText(severity == .critical ? "✖ " : severity == .warning ? "▲ " : "· ", style)
      line.add(alert.name, style)
      let lasted = (alert.recoveredAt ?? at) - alert.firedAt
      line.add("\(lasted > 0 ? " for \(Phrase.time(Double(lasted)))" : ""): \(alert.summary)")
      if let who = alert.acknowledgedBy { line.add(" (acknowledged by \(who))", .dim) }
      if alert.silencedUntil != nil { line.add(" (silenced)", .dim) }
      line.isNeverCut = isSnapshot
      let ids = others.compactMap { $0.subject.flatMap { Int32($0.dropFirst("broker ".count)) } }.sorted()
      return [line] + advice(alert.action) + (ids.isEmpty ? [] : [TopText("  the same for brokers \(Phrase.ids(ids))", style)])
    }
  }

  /// What to do. A command at the end gets a line of its own, without its backquotes.
  private func advice(_ action: String) -> [TopText] {
    var sentence = action
    var command: [TopText] = []
    if action.hasSuffix("`"), let begin = action.dropLast().lastIndex(of: "`") {
      sentence = String(action[..<begin])
      var line = TopText("    \(action[begin...].dropFirst().dropLast())")
      line.isNeverCut = true
      command = [line]
    }
    let sentences = TopText.wrapped(sentence, width: width - 4, lines: isSnapshot ? 10 : 2).enumerated().map { number, text in
      var line = TopText(number == 0 ? "  → " : "    ", .dim)
      line.add(text)
      return line
    }
    return sentences + command
  }

  private func groups(_ model: ClusterModel) -> [TopText] {
    guard !model.groups.isEmpty else { return [] }
    let hasMissed = model.groups.contains { $0.missed ?? 0 > 0 }
    let headings = ["GROUP", "VERDICT", "STATE", ">MEMBERS", ">LAG", ">BEHIND", ">TREND/S", ">DONE IN"]
    var table = TopTable(headings + (hasMissed ? [">MISSED"] : []))
    let worst = model.groups.sorted { a, b in
      let ranks = (Self.rank(a.progress), Self.rank(b.progress))
      return ranks.0 == ranks.1 ? (a.lag ?? -1, b.name) > (b.lag ?? -1, a.name) : ranks.0 > ranks.1
    }
    for group in worst {
      let style: Terminal.Style? =
        switch group.progress {
        case .ok, .unknown: nil
        case .warn: .yellow
        case .stalled, .stopped: .red
        }
      let trend = group.lagTrendPerSecond.map { ($0 > 0 ? "+" : "") + Text.number($0, digits: 1) } ?? "?"
      let done = group.progress.isStuck ? "stuck" : group.timeToClear.map { Phrase.time($0) } ?? "?"
      let missed = hasMissed ? [Self.count(group.missed.map { Int(clamping: $0) })] : []
      table.add(
        [
          group.name, group.progress.rawValue, group.state ?? "?", Self.count(group.members),
          group.lag.map { Text.grouped(Int(clamping: $0)) } ?? "?",
          group.lagMilliseconds.map { Phrase.time($0) } ?? "?", trend,
          group.lag == 0 ? "" : done,
        ] + missed, style)
    }
    return table.lines(width: width)
  }

  // MARK: - Formatting

  static func look(_ word: Verdict.Word) -> (icon: String, style: Terminal.Style) {
    switch word {
    case .healthy: ("✔", .green)
    case .degraded: ("▲", .yellow)
    case .unavailable: ("✖", .red)
    case .unknown: ("?", .bold)
    }
  }

  private static func rank(_ progress: GroupView.Progress) -> Int {
    switch progress {
    case .stopped: 4
    case .stalled: 3
    case .warn: 2
    case .unknown: 1
    case .ok: 0
    }
  }

  static func count(_ number: Int?, _ noun: String? = nil) -> String {
    guard let number else { return noun.map { "? \($0)s" } ?? "?" }
    return noun.map { Phrase.count(number, $0) } ?? Text.grouped(number)
  }

  static func figure(_ value: Double?) -> String {
    guard let value, value.isFinite, let whole = Int(exactly: value.rounded()) else { return "?" }
    return Text.grouped(whole)
  }
}
