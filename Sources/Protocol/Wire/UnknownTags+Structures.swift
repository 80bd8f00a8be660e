import Primitives

extension UnknownTags {
  /// A list in a tagged field of our own, which Apache Kafka and its clients ignore. Empty if the field is missing or
  /// cannot be read.
  package subscript<Element: WireStruct>(tag: UInt32) -> [Element] {
    get {
      guard let field = fields.first(where: { $0.tag == tag }) else { return [] }
      return field.bytes.withUnsafeBytes { bytes in
        var reader = Coder(reading: bytes, version: 0, flexible: true)
        var list: [Element] = []
        do throws(DecodeError) { try reader.structures(&list) } catch { return [] }
        return list
      }
    }
    set {
      var kept = fields.filter { $0.tag != tag }
      if !newValue.isEmpty {
        var (list, writer) = (newValue, Coder(writing: [], version: 0, flexible: true))
        do throws(DecodeError) { try writer.structures(&list) } catch {
          invariant(false, "cannot write the tagged field \(tag): \(error)")
        }
        kept.append(.init(tag: tag, bytes: writer.takeOutput()))
      }
      fields = kept.sorted { $0.tag < $1.tag }
    }
  }
}
