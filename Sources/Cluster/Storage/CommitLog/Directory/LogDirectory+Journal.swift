import Machine
import Primitives

/// The guard in `meta.properties`, which says that the directory has a journal. If the journal's folder is lost, the
/// next start knows that the logs may lack records.
///
/// Apache Kafka cannot replay a journal. It refuses the folder, because that names no partition.
extension LogDirectory {
  private static let journalGuard = "#has-journal\n"
  /// The guard's former form, which a crash may have left: a second `cluster.id`, and this version in the copy.
  static let journalOwner = "(0.5 or later: start that release once, so that it replays the journal)"
  static let versionWithJournal = "2"

  /// Apache Kafka prints this name, and says that the folder does not belong here.
  package static let journalName = "journal_of_streamsocial_do_not_delete"

  package var journalFolder: String { "\(path)/\(Self.journalName)" }

  /// Whether the logs may lack records that only the journal has.
  package var hasJournalGuard: Bool {
    [Self.metaFile, Self.metaCopy].compactMap { try? text($0) }.contains {
      $0.contains(Self.journalGuard) || $0.contains(Self.journalOwner)
    }
  }

  /// Adds or removes the guard, durably.
  package func setJournalGuard(_ isGuarded: Bool) throws(LogError) {
    guard isGuarded || hasJournalGuard, let identity = try properties() else { return }
    let text = (isGuarded ? Self.journalGuard : "") + Self.text(of: identity)
    for name in [Self.metaCopy, Self.metaFile] { try write(name, text) }
  }
}
