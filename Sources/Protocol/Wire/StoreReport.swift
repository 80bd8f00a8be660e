/// Which bucket a broker uses, and what it has learned about the store.
package struct StoreReport: WireStruct {
  package var address = ""
  /// Whether deleted objects stay there as old versions.
  package var keepsVersions = false
  private var laterFields = UnknownTags()

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&address)
    try c.bool(&keepsVersions)
    try c.tags(&laterFields)
  }
}
