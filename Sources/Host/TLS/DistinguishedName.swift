import CLibSSL
import Primitives

/// A certificate's subject in the two usual readings of RFC 2253. Both write `CN=ada,O=Example`.
public struct DistinguishedName: Equatable, Sendable {
  /// As Java's `X500Principal.getName` writes it, and so Kafka: `1.2.840.113549.1.9.1=#1603614062,CN=ada`.
  public let inJavaForm: String
  /// As `openssl x509 -subject -nameopt RFC2253,-esc_msb` prints it: `emailAddress=a@b,CN=ada`.
  public let inOpenSSLForm: String

  init(_ name: OpaquePointer) {
    inOpenSSLForm = PEM.written { ctls_print_name($0, name) }
    // The parts are in reverse order, but the attributes of one part are not.
    var parts: [(number: Int32, attributes: [String])] = []
    for entry in (0..<X509_NAME_entry_count(name)).compactMap({ X509_NAME_get_entry(name, $0) }) {
      let number = X509_NAME_ENTRY_set(entry)
      if parts.last?.number != number { parts.append((number, [])) }
      parts[parts.count - 1].attributes.append(Self.attribute(entry))
    }
    inJavaForm = parts.reversed().map { $0.attributes.joined(separator: "+") }.joined(separator: ",")
  }

  /// Nil if the bytes are not a name in DER.
  package init?(der bytes: [UInt8]) {
    let parsed = bytes.withUnsafeBufferPointer { buffer in
      var start = buffer.baseAddress
      return d2i_X509_NAME(nil, &start, buffer.count)
    }
    guard let parsed else { return nil }
    defer { X509_NAME_free(parsed) }
    self.init(parsed)
  }

  /// The table of RFC 2253, section 2.3. All other attributes are written as numbers, with their values in hexadecimal.
  private static let keywords = [
    NID_commonName: "CN", NID_localityName: "L", NID_stateOrProvinceName: "ST", NID_organizationName: "O",
    NID_organizationalUnitName: "OU", NID_countryName: "C", NID_streetAddress: "STREET", NID_domainComponent: "DC",
    NID_userId: "UID",
  ]

  private static func attribute(_ entry: OpaquePointer) -> String {
    let (type, value) = (X509_NAME_ENTRY_get_object(entry), X509_NAME_ENTRY_get_data(entry))
    let keyword = keywords[OBJ_obj2nid(type)]
    let bytes = Array(UnsafeBufferPointer(start: ASN1_STRING_get0_data(value), count: Int(ASN1_STRING_length(value))))
    if let keyword, let text = text(bytes, ofType: ASN1_STRING_type(value)) { return "\(keyword)=\(escaped(text))" }
    var number = [CChar](repeating: 0, count: Int(max(0, OBJ_obj2txt(nil, 0, type, 1))) + 1)
    OBJ_obj2txt(&number, Int32(number.count), type, 1)
    var encoded = [UInt8](repeating: 0, count: Int(max(0, i2d_ASN1_PRINTABLE(value, nil))))
    encoded.withUnsafeMutableBufferPointer { buffer in
      var start = buffer.baseAddress
      if !buffer.isEmpty { i2d_ASN1_PRINTABLE(value, &start) }
    }
    let digits = encoded.map { String(0x100 + Int($0), radix: 16).dropFirst() }.joined()
    return "\(keyword ?? String(latin1: number.dropLast().map(UInt8.init(truncatingIfNeeded:))))=#\(digits)"
  }

  /// Nil for the types that Java does not write as text.
  private static func text(_ bytes: [UInt8], ofType type: Int32) -> String? {
    switch type {
    case V_ASN1_UTF8STRING: String(decoding: bytes, as: UTF8.self)
    case V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING: String(latin1: bytes)
    case V_ASN1_BMPSTRING:
      String(
        decoding: stride(from: 1, to: bytes.count, by: 2).map { UInt16(bytes[$0 - 1]) << 8 | UInt16(bytes[$0]) },
        as: UTF16.self)
    default: nil
    }
  }

  private static func escaped(_ text: String) -> String {
    let scalars = Array(text.unicodeScalars)
    func isInner(_ scalar: Unicode.Scalar) -> Bool { scalar != " " && scalar != "\r" }
    let (first, last) = (scalars.firstIndex(where: isInner) ?? scalars.count, scalars.lastIndex(where: isInner) ?? 0)
    return scalars.enumerated().map { index, scalar in
      let isSpecial = index < first || index > last || #",=+<>#;"\"#.unicodeScalars.contains(scalar)
      return scalar == "\0" ? #"\00"# : (isSpecial ? #"\"# : "") + String(scalar)
    }.joined()
  }
}
