#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The C function, which a method of the same name hides.
private func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawPointer?, _ count: Int) -> Int {
  write(descriptor, bytes, count)
}

/// Prints the current input if the process traps, so that the input can be read again.
public enum LastInput {
  /// The current input. Plain memory, because a signal handler can use nothing else.
  nonisolated(unsafe) private static let bytes = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
  nonisolated(unsafe) private static var count = 0
  nonisolated(unsafe) private static let name = UnsafeMutablePointer<UInt8>.allocate(capacity: 64)
  nonisolated(unsafe) private static var nameCount = 0
  private static let capacity = 1 << 20

  /// From now on, reports traps. Afterwards the previous signal handlers run.
  public static func report(for target: String) {
    nameCount = min(64, target.utf8.count)
    for (index, byte) in target.utf8.prefix(64).enumerated() { name[index] = byte }
    for number in [SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGABRT, SIGFPE] {
      signal(number) { number in
        LastInput.write()
        signal(number, SIG_DFL)
        raise(number)
      }
    }
  }

  public static func set(_ input: [UInt8]) {
    count = min(capacity, input.count)
    input.withUnsafeBufferPointer { if let base = $0.baseAddress { bytes.update(from: base, count: count) } }
  }

  private static func write() {
    func put(_ text: StaticString) { _ = systemWrite(2, text.utf8Start, text.utf8CodeUnitCount) }
    put("\nto read this hostile input again: hostile-bytes ")
    _ = systemWrite(2, name, nameCount)
    put(" --input ")
    for index in 0..<count {
      var pair: (UInt8, UInt8) = (digit(bytes[index] >> 4), digit(bytes[index] & 15))
      _ = systemWrite(2, &pair, 2)
    }
    put("\n")
  }

  private static func digit(_ value: UInt8) -> UInt8 { value < 10 ? 48 + value : 87 + value }
}
