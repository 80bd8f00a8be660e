import Database
import Language
import Social

/// A post or comment for the search index.
package struct SearchDocument {
  package var post: PostID
  package var text: String

  package init(post: PostID, text: String) { (self.post, self.text) = (post, text) }
  package var time: Int64 { min(post.id.milliseconds, SearchPosition.latestTime) }
  /// Its words, its tags and its author, with spaces between them.
  package var terms: String { Terms.ofPost(text) + " " + Self.term(ofAuthor: post.author) }

  /// The term that finds a user's posts. Names are case-sensitive and may have any character, unlike terms.
  package static func term(ofAuthor user: UserID) -> String {
    if user.isNumber { return "@\(user)" }
    let digits = user.name.utf8.flatMap { [UInt8(ascii: "a") + $0 >> 4, UInt8(ascii: "a") + $0 & 15] }
    return "@" + String(decoding: digits, as: UTF8.self)
  }
}

/// An index of all posts and comments that were not deleted, by words, tags and author.
package protocol SearchTables: SinkTables {
  /// Does nothing if the index has the post. `about` is the post that it comments on.
  func add(_ document: SearchDocument, about: PostID?, offset: Int64) throws(DatabaseError)
  /// Does nothing if the index does not have the post.
  func replace(_ document: SearchDocument) throws(DatabaseError)
  func remove(_ post: PostID) throws(DatabaseError)
}

extension SearchTables {
  package func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .post(let text), .comment(_, let text):
      try add(SearchDocument(post: change.event.postID, text: text), about: change.event.about, offset: change.offset)
    case .edit(let post, let text): try replace(SearchDocument(post: post, text: text))
    case .delete(let post): try remove(post)
    default: break
    }
  }
}
