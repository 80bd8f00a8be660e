/// The principals of the nodes: `streamsocial.node.principal`, in which `{id}` stands for a node's id.
///
/// If this is set, a node can speak only for itself, and no other client can speak for a node.
package struct NodeNames: Sendable {
  package let beginning: String
  package let end: String

  package init?(_ template: String) {
    guard let place = template.firstRange(of: "{id}") else { return nil }
    beginning = String(template[..<place.lowerBound])
    end = String(template[place.upperBound...])
  }
}
