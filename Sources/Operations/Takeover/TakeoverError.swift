import ClusterQueries

/// Why a procedure has failed, and what the operator can do next.
package struct TakeoverError: Error, CustomStringConvertible {
  package typealias Kind = QueryError.Kind

  /// The words of a `streamsocial` command, and the cluster that it is for.
  package typealias Advice = (side: Side, words: [String])

  package var kind: Kind
  package var description: String
  package var next: Advice?

  package init(_ kind: Kind, _ description: String, next: Advice? = nil) {
    self.kind = kind
    self.description = description
    self.next = next
  }
}
