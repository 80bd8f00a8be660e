import Machine
import Primitives

/// Keeps programs that know no journal from starting on a directory that has one. They would lack its records.
///
/// Apache Kafka refuses the journal's folder, because it names no partition. Release 0.4 and older ones ignore it. But
/// they refuse a `meta.properties` that also names another cluster, unless its copy has a version that they know.
extension LogDirectory {
  /// Older releases print it as the name of the directory's cluster.
  static let journalOwner = "(0.5 or later: start that release once, so that it replays the journal)"
  static let versionWithJournal = "2"

  /// Apache Kafka prints this name, and says that the folder does not belong here.
  package static let journalName = "journal_of_streamsocial_do_not_delete"

  package var journalFolder: String { "\(path)/\(Self.journalName)" }

  /// Whether the logs may lack records that only the journal has.
  package var hasJournalGuard: Bool {
    [Self.metaFile, Self.metaCopy].contains { (try? text($0))?.contains(Self.journalOwner) == true }
  }

  /// Adds or removes the guard, durably.
  package func setJournalGuard(_ isGuarded: Bool) throws(LogError) {
    guard isGuarded || hasJournalGuard, let identity = try properties() else { return }
    let stranger = isGuarded ? "cluster.id=\(Self.journalOwner)\n" : ""
    let version = isGuarded ? Self.versionWithJournal : "1"
    try write(Self.metaCopy, stranger + Self.text(of: identity, version: version))
    try write(Self.metaFile, stranger + Self.text(of: identity, version: "1"))
  }
}
