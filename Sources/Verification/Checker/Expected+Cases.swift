extension Expected {
  /// The tables of reports and decisions. Of copies, the first counts.
  var cases: [String: Set<String>] {
    var tables: [String: [String: String]] = ["report": [:], "evidence": [:], "ruling": [:], "terms": [:]]
    for event in (events + lateDecisions).reversed() where !event.reason.isEmpty {
      let head = "\(event.user)|\(event.id)|\(event.about.isEmpty ? 2 : 1)|\(event.target)"
      let row = "\(head)|\(gone.contains(event.user) ? "-" : event.reason)|\(event.arrival)"
      let terms = event.terms
      guard let moderator = event.moderator else {
        tables["report"]?[event.post] = row
        if let copy = terms.evidence, copy != "{}", !event.isImported {
          tables["evidence"]?[event.post] = "\(head)|\(copy)|\(event.arrival)"
        }
        continue
      }
      let verb = terms.namesReporter ? 3 : ["take_down": 0, "suspend": 0, "dismiss": 2][event.type] ?? 1
      tables["ruling"]?[event.post + event.about] = "\(row)|\(verb)|\(moderator)"
      guard !gone.contains(event.user), terms.statement != nil || terms.until != nil || terms.erases else { continue }
      tables["terms"]?[event.post + event.about] =
        "\(head)|\(terms.statement ?? "NULL")|\(terms.until?.description ?? "NULL")|\(terms.erases ? 1 : 0)"
    }
    return tables.mapValues { Set($0.values) }
  }

  /// The events that have set a name, a picture or a biography that was set before.
  var replacements: Set<String> {
    var stamps: [CheckedUser: [String: Int64]] = [:]
    var rows: [String: String] = [:]
    for event in living {
      for part in event.profile.keys where part != "handle" {
        let old = stamps[event.user]?[part]
        stamps[event.user, default: [:]][part] = max(old ?? .min, event.stamp)
        guard let old, old < event.stamp || !event.isImported, rows[event.post] == nil else { continue }
        rows[event.post] = "\(event.user)|\(event.id)|\(event.arrival)"
      }
    }
    return Set(rows.values)
  }

  /// Takes the differences out of a timeline's tables that are no faults.
  func excuseModeration(wanted: inout [String: Set<String>], found: inout [String: Set<String>]) {
    guard let evidence = wanted["evidence"] else { return }
    // Erasure takes evidence out of the log first, and then out of the results.
    let erased = events.filter { $0.terms.evidence == "{}" }.map(\.id)
    found["evidence"] = found["evidence"].map { [erased = Set(erased)] rows in
      rows.filter { evidence.contains($0) || !$0.split(separator: "|").contains { erased.contains(String($0)) } }
    }
    guard found["inherited"] != nil else { return }
    // Inherited results may lack these rows, and the reports and decisions of deleted accounts.
    for table in ["evidence", "terms", "expiry", "replacement"] { wanted[table]?.formIntersection(found[table] ?? []) }
    for table in ["report", "ruling"] {
      let rows = found[table] ?? []
      wanted[table] = wanted[table]?.filter { rows.contains($0) || !$0.split(separator: "|").contains("-") }
    }
    // It also stored read marks that were ahead of their arrival.
    for event in events where event.type == "mark_read" {
      guard let until = event.until, until > event.arrival, found["mark"]?.remove("\(event.user)|\(until)") != nil
      else {
        continue
      }
      wanted["mark"] = wanted["mark"]?.filter { !$0.hasPrefix("\(event.user)|") }
    }
  }
}
