import Primitives

/// The alphabet for addresses, without padding (RFC 4648, section 5).
extension Base64 {
  public static func urlText(_ bytes: some Sequence<UInt8>) -> String {
    text(bytes).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
  }

  public static func urlBytes(_ text: some StringProtocol) -> [UInt8]? {
    let usual = text.utf8.map {
      $0 == UInt8(ascii: "-") ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
    }
    return bytes(String(decoding: usual, as: UTF8.self))
  }
}
