import Foundation
import Machine
import PosixFiles
import SimulatedMachine
import Testing

/// Rules for the disks of every machine.
@Suite struct FileRules {
  enum Disk: CaseIterable {
    case real, pinnedAndMoved, simulated

    /// Runs `body` with an empty folder.
    func with(_ body: (any FileSystem, String) throws -> Void) throws {
      switch self {
      case .real:
        let folder = FileManager.default.temporaryDirectory.appending(path: "file-rules-\(UUID())").path
        let files = PosixFileSystem()
        try files.makeDirectory(folder)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try body(files, folder)
      case .pinnedAndMoved:
        try Disk.real.with { plain, parent in
          let folder = "\(parent)/data"
          try plain.makeDirectory(folder)
          let files = PosixFileSystem(pinning: folder)
          #if os(Linux)
            try plain.rename(folder, to: "\(folder)-moved")
          #endif
          try body(files, folder)
        }
      case .simulated:
        let files = SimulatedHost("a", in: SimulatedWorld(seed: 1)).start().files
        try files.makeDirectory("/data")
        try body(files, "/data")
      }
    }
  }

  private func kind(_ body: () throws -> Void) -> FileError.Kind? {
    do { try body() } catch { return (error as? FileError)?.kind }
    return nil
  }

  @Test(arguments: Disk.allCases) func filesKeepWhatWasWritten(_ disk: Disk) throws {
    try disk.with { files, folder in
      let file = try files.open("\(folder)/a", create: true)
      try file.write(bytes: [1, 2, 3], at: 4)
      #expect(try files.contents(of: "\(folder)/a") == [0, 0, 0, 0, 1, 2, 3], "a gap is filled with zeros")
      var two = [UInt8](repeating: 9, count: 2)
      #expect(try two.withUnsafeMutableBytes { try file.read(at: 6, into: $0) } == 1, "fewer at the end")
      #expect(try two.withUnsafeMutableBytes { try file.read(at: 100, into: $0) } == 0)
      try file.truncate(to: 5)
      try file.truncate(to: 6)
      #expect(try files.contents(of: "\(folder)/a") == [0, 0, 0, 0, 1, 0])
      #expect(try file.size() == 6)
      #expect(files.isFile("\(folder)/a") && !files.isFile(folder) && !files.isFile("\(folder)/none"))
    }
  }

  @Test(arguments: Disk.allCases) func filesTakeSpaceInAdvance(_ disk: Disk) throws {
    try disk.with { files, folder in
      let file = try files.open("\(folder)/a", create: true)
      try file.write(bytes: [1, 2], at: 0)
      try file.allocate(3_000_000)
      #expect(try file.size() == 3_000_000)
      #expect(try files.contents(of: "\(folder)/a").prefix(3) == [1, 2, 0], "what was there stays")
    }
  }

  @Test func aFileKnowsWhenItWasWritten() throws {
    try Disk.real.with { files, folder in
      try files.open("\(folder)/a", create: true).write(bytes: [1], at: 0)
      let written = try #require(files.lastWrite(to: "\(folder)/a"))
      #expect(abs(Date().timeIntervalSince1970 * 1000 - Double(written)) < 60_000)
      #expect(files.lastWrite(to: "\(folder)/none") == nil)
    }
  }

  #if os(Linux)
    /// Goal: certificates may be on a read-only disk, as systemd and containers like it. Method: nobody may write the
    /// program of a running process, not even root.
    @Test func filesAreReadWithoutTheRightToWrite() throws {
      let files = PosixFileSystem()
      #expect(kind { _ = try files.open("/proc/self/exe", create: false) } != nil)
      #expect(try files.contents(of: "/proc/self/exe", upTo: 1) == nil, "it is longer")
    }
  #endif

  @Test(arguments: Disk.allCases) func namesAreMadeMovedAndRemoved(_ disk: Disk) throws {
    try disk.with { files, folder in
      for name in ["b", "a", "c"] { try files.open("\(folder)/\(name)", create: true).write(bytes: Array(name.utf8), at: 0) }
      try files.makeDirectory("\(folder)/d")
      try files.makeDirectory("\(folder)/d")
      #expect(try files.list(folder) == ["a", "b", "c", "d"])
      let open = try files.open("\(folder)/a", create: false)
      try files.rename("\(folder)/a", to: "\(folder)/b")
      #expect(try files.contents(of: "\(folder)/b") == Array("a".utf8), "renaming replaces")
      try open.write(bytes: Array("z".utf8), at: 0)
      #expect(try files.contents(of: "\(folder)/b") == Array("z".utf8), "an open file follows its rename")
      try files.unlink("\(folder)/b")
      #expect(try open.size() == 1, "an open file stays until it is closed")
      try files.rename("\(folder)/c", to: "\(folder)/d/c")
      try files.rename("\(folder)/d", to: "\(folder)/e")
      #expect(files.exists("\(folder)/e/c") && !files.exists("\(folder)/d"))
      #expect(kind { try files.removeDirectory("\(folder)/e") } == .exists, "only an empty folder can be removed")
      try files.unlink("\(folder)/e/c")
      try files.removeDirectory("\(folder)/e")
      #expect(try files.list(folder) == [])
    }
  }

  @Test(arguments: Disk.allCases) func aNameHasAtMost255Bytes(_ disk: Disk) throws {
    try disk.with { files, folder in
      let longest = String(repeating: "n", count: 255)
      let tooLong = "\(folder)/\(longest)n"
      try files.makeDirectory("\(folder)/\(longest)")
      #expect(kind { try files.makeDirectory(tooLong) } == .inputOutput)
      #expect(kind { try files.rename("\(folder)/\(longest)", to: tooLong) } == .inputOutput)
      #expect(kind { _ = try files.open(tooLong, create: true) } == .inputOutput)
      #expect(try files.list(folder) == [longest])
    }
  }

  @Test(arguments: Disk.allCases) func whatIsNotThereSaysSo(_ disk: Disk) throws {
    try disk.with { files, folder in
      #expect(kind { _ = try files.open("\(folder)/a", create: false) } == .notFound)
      #expect(kind { _ = try files.open("\(folder)/no/a", create: true) } == .notFound)
      #expect(kind { _ = try files.list("\(folder)/no") } == .notFound)
      #expect(kind { try files.unlink("\(folder)/a") } == .notFound)
      #expect(kind { try files.rename("\(folder)/a", to: "\(folder)/b") } == .notFound)
      #expect(kind { try files.removeDirectory("\(folder)/no") } == .notFound)
      #expect(kind { try files.makeDirectory("\(folder)/no/no") } == .notFound)
      #expect(!files.exists("\(folder)/a"))
    }
  }
}
