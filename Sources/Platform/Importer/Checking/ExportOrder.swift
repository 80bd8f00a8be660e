/// How an export relates to the last imported one. Only the stated time and the files' hash decide that.
enum ExportOrder: Equatable {
  /// It may be imported, and has this time in Unix milliseconds.
  case current(asOf: Int64)
  case alreadyStored
  case unstated
  case older(than: Int64)

  /// A first import that states no time counts as made `now`.
  init(stated: Int64?, digest: String, last: Ledger.LastImport?, isRepeated: Bool, now: Int64) {
    if let last, last.digest == digest, last.isStored || stated == nil {
      self = last.isStored ? .alreadyStored : .current(asOf: last.asOf)
    } else if let stated, let last, stated / 1000 < last.asOf / 1000 {
      self = .older(than: last.asOf)
    } else {
      self = stated == nil && isRepeated ? .unstated : .current(asOf: stated ?? now)
    }
  }

  var question: Question? {
    switch self {
    case .current, .alreadyStored: nil
    case .unstated:
      Question(
        nil,
        "the platform has an earlier import, which an older export must not overwrite. "
          + "State when these files were exported, as in --as-of 2026-03-05T15:04:05Z",
        answers: [.init("as-of", "now", if: "they are your newest export")])
    case .older(let time):
      Question(nil, "--as-of is before the last import's, \(TimeReader.inUTC(time)). Import a newer export")
    }
  }
}
