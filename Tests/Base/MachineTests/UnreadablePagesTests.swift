import Machine

#if os(Linux)
  import Glibc
  import Machine
  import PosixFiles
  import Testing

  /// Goal: a bad sector is damage like any other, and only a disk that can read nothing has failed. Method: read this
  /// process's own memory as a file. The kernel cannot read pages that are mapped beyond the end of another file.
  @Test func pagesThatTheDiskCannotReadAreZeros() throws {
    // A multiple of every page size.
    let unit = 64 << 10
    let content = (0..<unit).map { UInt8(truncatingIfNeeded: $0 % 251 + 1) }
    guard let other = tmpfile() else { throw FileError(.inputOutput, operation: "tmpfile", path: "") }
    defer { fclose(other) }
    #expect(content.withUnsafeBytes { pwrite(fileno(other), $0.baseAddress, $0.count, 0) } == unit)
    // One unit can be read, eight cannot, and the last one can.
    let all = 10 * unit
    guard let memory = mmap(nil, all, PROT_READ, MAP_SHARED, fileno(other), 0),
      mmap(memory + 9 * unit, unit, PROT_READ, MAP_SHARED | MAP_FIXED, fileno(other), 0) == memory + 9 * unit
    else { throw FileError(.inputOutput, operation: "mmap", path: "") }
    defer { munmap(memory, all) }

    let file = try PosixFileSystem().open("/proc/self/mem", create: false)
    let start = Int(bitPattern: memory)
    func read(_ units: Range<Int>) throws -> [UInt8] {
      var bytes = [UInt8](repeating: 9, count: units.count * unit)
      let count = try bytes.withUnsafeMutableBytes { try file.read(at: start + units.lowerBound * unit, into: $0) }
      return Array(bytes[..<count])
    }
    let zeros = [UInt8](repeating: 0, count: unit)
    #expect(try read(0..<2) == content + zeros)
    #expect(try read(7..<10) == zeros + zeros + content)
    #expect(throws: FileError.self) { _ = try read(0..<10) }
  }
#endif
