import CommandLineTool
import Erasure
import Sinks
import Social

extension Eraser {
  /// What an erasure has done, and which copies it has not reached.
  package struct Report: Sendable {
    package var outcome: ErasurePass.Outcome
    /// The folder or the database with the views that were cleaned.
    package var views: String
    package var blankedRecords: Int = 0
    /// The reports that still have their `Evidence`, which may be a deleted text.
    package var reportsWithEvidence: Int = 0
    /// Only the results and `import.db` were cleaned, because the logs follow their source.
    package var isStandby: Bool = false
    /// It includes the dismissed ones. Empty before the first erasure.
    package var known = KnownCopies()
    /// The names of the copies that keep deletions pending.
    package var remaining: [String] = []
    /// The time of the last erasure, if no copy of it remains.
    var completedUntil: Int64?

    /// Nothing in the cluster shows an offline copy, so each erasure states its scope.
    package var scope: String {
      "Views cleaned: those of \(SocialTopic.userActions.nameInCluster) in \(views). "
        + "Offline backups, promoted mirrors and other copies are not covered."
    }

    /// A line about the copies that reports keep. Empty if there are none.
    package var evidenceLine: String {
      guard reportsWithEvidence > 0 else { return "" }
      return
        "Copies of reported posts and profiles, which stay for \(Evidence.lifeDays) days even if these were deleted: "
        + "\(reportsWithEvidence)\n"
    }

    /// What must follow the words "is erased". Empty if no copy remains.
    package var exception: String {
      let copies: [RemainingCopy] = known.all
      let places: [String] = remaining.map { name in
        let place = copies.first { $0.name == name }?.place ?? "in the SQLite files on another machine of the platform"
        return "\(place) (\(name))"
      }
      return places.isEmpty ? "" : ", except " + places.joined(separator: ". It also remains ")
    }

    /// What to do about the remaining copies. Empty if there are none.
    package var pendingAdvice: String {
      guard let first = remaining.first else { return "" }
      return "Deletions stay pending until each copy is gone. To dismiss one that you have deleted or accept, "
        + "run erase with its name, such as --dismiss \(Shell.word(first))"
    }
  }
}
