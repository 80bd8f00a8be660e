/// For fields that became nullable in a later version. Earlier versions write nil as an empty value.
extension Coder {
  public mutating func string(orEmpty value: inout String?) throws(DecodeError) {
    var present = value ?? ""
    try string(&present)
    value = present
  }

  public mutating func structures<T: WireStruct>(orEmpty value: inout [T]?) throws(DecodeError) {
    var present = value ?? []
    try structures(&present)
    value = present
  }
}
