import Libc

/// Converts a text that arrives in pieces to UTF-8, with iconv.
final class Transcoder {
  /// The line that the next character is in.
  private(set) var line = 1
  private let descriptor: iconv_t
  /// The start of a character that the next piece continues.
  private var pending: [UInt8] = []

  /// Nil if iconv does not know the encoding.
  init?(from encoding: String) {
    guard let opened = iconv_open("UTF-8", encoding), Int(bitPattern: opened) != -1 else { return nil }
    descriptor = opened
  }

  deinit { iconv_close(descriptor) }

  var isInsideCharacter: Bool { !pending.isEmpty }

  /// Nil if the piece has bytes that the encoding does not allow.
  func utf8(of piece: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    var input = (pending + piece).map(CChar.init(bitPattern:))
    // UTF-8 has at most four bytes for a character.
    var output = [CChar](repeating: 0, count: 4 * input.count)
    var (inputLeft, outputLeft) = (input.count, output.count)
    let isValid = input.withUnsafeMutableBufferPointer { input in
      output.withUnsafeMutableBufferPointer { output in
        var (source, target) = (input.baseAddress, output.baseAddress)
        return iconv(descriptor, &source, &inputLeft, &target, &outputLeft) != -1 || errno == EINVAL
      }
    }
    pending = input.suffix(inputLeft).map(UInt8.init(bitPattern:))
    let text = output.dropLast(outputLeft).map(UInt8.init(bitPattern:))
    line += text.count { $0 == 0x0a }
    return isValid ? text[...] : nil
  }
}
