/// Moves a value to another thread, which then frees it.
package final class Parcel<Value>: @unchecked Sendable {
  private var value: Value?

  package init(_ value: Value) { self.value = value }

  package func open() -> Value {
    defer { value = nil }
    guard let value else { preconditionFailure("a parcel is opened once") }
    return value
  }
}
