import Sinks
import Social
import Visibility

/// Bounds the texts and attachments of a list, and with them the memory and the time that its answer needs.
struct PageBudget {
  static let bytes = 1 << 20

  private var usedBytes = 0

  /// The item that spends it is still included, so no list is empty because of its budget.
  var isSpent: Bool { usedBytes >= Self.bytes }

  mutating func charge(_ item: some PageItem) { usedBytes += item.contentBytes }
}

protocol PageItem {
  /// The size of what users have written in it. Parts with a small limit of their own do not count.
  var contentBytes: Int { get }
}

extension VisiblePost: PageItem {
  var contentBytes: Int { text.utf8.count + (attachments?.utf8.count ?? 0) + (appID?.utf8.count ?? 0) }
}

extension Moderated: PageItem {
  var contentBytes: Int { evidence.reduce(post?.contentBytes ?? 0) { $0 + $1.content.utf8.count } }
}

extension Case: PageItem {
  var contentBytes: Int {
    reports.prefix(Self.listedReports).reduce(subject.contentBytes) { $0 + $1.reason.utf8.count }
  }
}

extension PastDecision: PageItem {
  var contentBytes: Int { subject.contentBytes }
}

extension Notice: PageItem {
  /// An answer has only the beginning of its text.
  var contentBytes: Int { 0 }
}

extension UserID: PageItem {
  var contentBytes: Int { 0 }
}
