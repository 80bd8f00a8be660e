/// Why a schema cannot be used, or why bytes do not fit it.
package struct SchemaError: Error, Equatable, Sendable, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}
