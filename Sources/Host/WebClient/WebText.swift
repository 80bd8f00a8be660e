import CCurl

/// Reads the text formats of HTTP with libcurl. The results are nil if the library cannot be loaded.
package enum WebText {
  private static var curl: ccurl? { (try? Curl.loaded.get())?.functions.pointee }

  /// The Unix seconds of an HTTP date (RFC 9110, section 5.6.7). Nil for other text.
  package static func seconds(ofDate text: String) -> Int64? {
    guard let seconds = curl?.getdate(text, nil), seconds >= 0 else { return nil }
    return Int64(seconds)
  }

  /// Decodes a value of a form, in which `+` is a space and `%2B` is a plus.
  package static func decoded(formValue text: String) -> String? {
    var count: Int32 = 0
    let spaced = String(decoding: text.utf8.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }, as: UTF8.self)
    guard let curl, let bytes = curl.easy_unescape(nil, spaced, 0, &count) else { return nil }
    defer { curl.free(bytes) }
    return String(decoding: UnsafeRawBufferPointer(start: bytes, count: Int(count)), as: UTF8.self)
  }
}
