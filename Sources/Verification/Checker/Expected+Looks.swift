import Primitives

extension Expected {
  /// The rows that the table `look` must have: those of the present handles. It may have more, because it only names
  /// candidates.
  var looks: Set<String> {
    var newest: [CheckedUser: CheckedEvent] = [:]
    for event in living where event.profile["handle"] != nil && newest[event.user]?.stamp ?? .min <= event.stamp {
      newest[event.user] = event
    }
    var rows: Set<String> = []
    for (user, event) in newest {
      for look in grammar.looks(event.profile["handle"] ?? "") {
        var hash = ContentHash()
        hash.add(look.utf8)
        rows.insert("\(user)|\(Int64(bitPattern: hash.value))")
      }
    }
    return rows
  }
}
