/// The answers for moderators. The viewer is the moderator, or nobody for a server.
extension ExpectedAnswers {
  /// All reports, also those of deleted accounts, in the order of their arrival.
  private var reports: [CheckedEvent] {
    logs.flatMap(\.events).filter { $0.type == "report" }.sorted { ($0.arrival, $0.id) < ($1.arrival, $1.id) }
  }

  /// All decisions, also those about deleted accounts.
  private var rulings: [CheckedEvent] { logs.flatMap { $0.events + $0.lateDecisions }.filter { $0.moderator != nil } }

  private func closes(_ decision: CheckedEvent, _ report: CheckedEvent) -> Bool {
    guard decision.arrival > report.arrival, !decision.isByImport, !decision.isByGateway else { return false }
    if decision.terms.namesReporter { return decision.user == report.user && decision.moderator != report.other }
    return decision.target == report.target
  }

  private func setsAside(_ decision: CheckedEvent, _ report: CheckedEvent) -> Bool {
    guard decision.type == "suspend", decision.arrival > report.arrival, !decision.isByImport else { return false }
    return decision.user == report.other && sanctions.isSuspended(report.other)
  }

  /// Whether somebody other than the viewer has opened a case that covers a user's post.
  private func hasCase(_ post: String, of user: CheckedUser) -> Bool {
    let rulings = rulings
    let reports = reports.filter { $0.other == user && $0.user != viewer }
    if reports.contains(where: { report in !rulings.contains { closes($0, report) || setsAside($0, report) } }) {
      return true
    }
    let imposing = rulings.filter { ["suspend", "take_down"].contains($0.type) && $0.user == user && !$0.isByImport }
    let upheld = reports.filter { report in !rulings.contains { $0.type != "take_down" && closes($0, report) } }
    return ["", post].contains { about in
      guard let last = imposing.last(where: { $0.about == about }), sanctions.holds(for: last) else { return false }
      return last.moderator != viewer || about == post && upheld.contains { $0.about == post }
    }
  }

  /// The different copies that the reports of the last 30 days have kept.
  private func evidence(about target: String, now: Int64) -> [String] {
    if lasting.contains(where: { $0.terms.erases && $0.target == target }) { return [] }
    let recent = reports.filter { $0.target == target && now - $0.arrival < 30 * 86_400_000 }
    var met: Set<String> = ["{}"]
    return recent.compactMap(\.terms.evidence).filter { met.insert($0).inserted }
  }

  /// For each reported post or user: its name, those whose reports are open, the present text, and the evidence.
  public func queue(now: Int64) -> [String] {
    let rulings = rulings
    var lastOfEach: [String: CheckedEvent] = [:]
    for report in reports
    where report.other != viewer && !rulings.contains(where: { closes($0, report) || setsAside($0, report) }) {
      lastOfEach["\(report.user)|\(report.target)"] = report
    }
    let open = lastOfEach.values.sorted { $0.id > $1.id }
    var met: Set<String> = []
    return open.filter { met.insert($0.target).inserted }.map { newest in
      let isReader = readsThread(top(of: newest)) && writtenByName[newest.about].map(keepsAudience) != false
      let mayRead = newest.about.isEmpty || isReader || hasCase(newest.about, of: newest.other)
      let copies = mayRead ? evidence(about: newest.target, now: now) : []
      let reporters = open.filter { $0.target == newest.target }.map { gone.contains($0.user) ? "left" : "\($0.user)" }
      let text = post(newest.about).map { outcomes.edited($0).text } ?? ""
      return "\(newest.target.suffix(32))|\(reporters)|\(mayRead ? text : "")|\(copies)"
    }
  }

  public var decisions: [String] {
    lasting.filter { $0.user != viewer }.compactMap { event in
      event.moderator.map { "\(event.id)|\(event.type)|\($0)|\(event.reason)|\(Self.terms(of: event))" }
    }
  }

  /// A user's own posts as the viewer gets them as a moderator, sorted.
  public func moderatedPosts(of name: String) -> [String] {
    let user = Self.user(name)
    let posts = lasting.filter { $0.type == "post" && $0.user == user }
    return posts.filter { reads(user) || hasCase($0.post, of: user) }.map { "\($0.id)|\(outcomes.edited($0).text)" }
      .sorted()
  }

  /// The viewer's notifications about decisions.
  public var sanctionNotices: [String] {
    let decisions = lasting.filter { $0.moderator != nil && $0.user == viewer && $0.type != "dismiss" }
    func reversesNothing(_ event: CheckedEvent) -> Bool {
      guard Self.isReversal(event) else { return false }
      let history = decisions.filter { $0.about == event.about }.sorted { ($0.arrival, $0.id) < ($1.arrival, $1.id) }
      let earlier = Array(history.prefix { $0.id != event.id })
      if !Self.unreversed(in: earlier).isEmpty, Self.unreversed(in: earlier + [event]).isEmpty { return false }
      guard let newest = Self.unreversed(in: history).map(\.time).max() else { return true }
      let manual = history.filter { Self.isReversal($0) && !$0.isByImport && !$0.isByGateway }
      return manual.first { $0.time >= newest }?.id != event.id
    }
    return decisions.filter { !$0.isByImport && !reversesNothing($0) }.map {
      "\($0.type)|\($0.about.suffix(32))|\(Self.terms(of: $0))"
    }
  }

  private static func isReversal(_ event: CheckedEvent) -> Bool { ["unsuspend", "restore"].contains(event.type) }

  /// The sanctions of one target that no later decision has replaced or reversed.
  private static func unreversed(in history: [CheckedEvent]) -> [CheckedEvent] {
    func ends(_ later: CheckedEvent, _ sanction: CheckedEvent) -> Bool {
      let hasSameSource = !later.about.isEmpty || later.isByImport == sanction.isByImport
      guard isReversal(later), !later.isByImport else { return hasSameSource }
      let until: Int64 = sanction.terms.until ?? .max
      return !later.isByGateway || hasSameSource && until <= max(later.arrival, later.time)
    }
    return history.enumerated().compactMap { index, event in
      isReversal(event) || history.dropFirst(index + 1).contains { ends($0, event) } ? nil : event
    }
  }

  /// The users whose suspensions are over at this time, sorted.
  public func dueEnds(now: Int64) -> [String] {
    sanctions.newest.values.filter { $0.terms.until ?? .max <= now }.map { "\($0.user)" }.sorted()
  }

  private static func terms(of decision: CheckedEvent) -> String {
    "\(decision.terms.statement ?? "")|\(decision.terms.until ?? 0)|\(decision.terms.erases)"
  }
}
