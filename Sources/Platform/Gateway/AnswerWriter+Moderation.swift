import Database
import Feeds
import JSON
import Sinks
import Social
import Visibility

/// The answers that only moderators get.
extension AnswerWriter {
  mutating func queue(_ page: Page<Case, EventID>, for moderator: Moderator) throws(DatabaseError) {
    json.name("queue")
    json.list(page.items) { json, item in
      json.open("{")
      Self.write(item.subject, to: &json)
      json.member("people", item.reports.count)
      json.name("reports")
      json.list(Array(item.reports.prefix(Case.listedReports))) { json, report in
        json.open("{")
        Self.write(report.id, by: report.reporter, reason: report.reason, to: &json)
        json.close("}")
      }
      json.close("}")
    }
    let reporters = page.items.flatMap { $0.reports.prefix(Case.listedReports).map(\.reporter) }
    try finish(next: page.next, people: page.items.map(\.subject.target.user) + reporters, moderator)
  }

  mutating func decisions(_ page: Page<PastDecision, EventID>, for moderator: Moderator) throws(DatabaseError) {
    json.name("decisions")
    json.list(page.items) { json, item in
      let ruling = item.decision.ruling
      json.open("{")
      json.member("type", ruling.type.rawValue)
      Self.write(item.decision.id, by: ruling.moderator, reason: ruling.reason, to: &json)
      Self.write(terms: ruling.terms, to: &json)
      if ruling.kind == .dismissReporter { json.member("reporter_id", ruling.target.user) }
      Self.write(item.subject, to: &json)
      json.close("}")
    }
    try finish(
      next: page.next, people: page.items.flatMap { [$0.subject.target.user, $0.decision.ruling.moderator] }, moderator)
  }

  /// The part of a decision that its user learns, too.
  static func write(terms: Ruling.Terms, to json: inout JSONWriter) {
    json.member("statement", terms.statement)
    if let until = terms.until { json.member("until", until) }
    if terms.erases { json.member("erase", true) }
  }

  private static func write(_ id: EventID, by user: UserID, reason: String, to json: inout JSONWriter) {
    json.member("id", id.description)
    json.member("time", id.milliseconds)
    json.member("user_id", user == .nobody ? JSON.null : user.json)
    json.member("reason", user == .nobody ? JSON.null : reason.json)
  }

  private static func write(_ subject: Moderated, to json: inout JSONWriter) {
    json.member("target_id", subject.target.user)
    json.member("suspended", subject.isSuspended)
    json.member("deleted", subject.isDeleted)
    json.name("evidence")
    json.list(subject.evidence) { json, version in
      json.open("{")
      json.member("time", version.time)
      json.member("until", version.until)
      json.name("content")
      json.splice(version.content.utf8)
      json.close("}")
    }
    guard let id = subject.target.post else { return }
    json.member("post_id", id.description)
    json.member("taken_down", subject.isTakenDown)
    json.member("text", subject.post?.text)
    if subject.isPrivate { json.member("private", true) }
    if let about = subject.post?.about { json.member("about", about.description) }
    if let edited = subject.post?.edited { json.member("edited", edited) }
    if let attachments = subject.post?.attachments {
      json.name("attachments")
      json.splice(attachments.utf8)
    }
  }

  private mutating func finish(next: EventID?, people: [UserID], _ moderator: Moderator) throws(DatabaseError) {
    json.member("next", next?.description)
    json.name("profiles")
    json.list(try reader.people(Set(people).subtracting([.nobody]), for: moderator)) { json, person in
      json.open("{")
      Self.write(person, ProfileField.allCases, to: &json)
      json.close("}")
    }
  }
}
