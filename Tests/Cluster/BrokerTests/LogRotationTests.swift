import Foundation
import ProcessResources
import Testing

/// All lines of several threads are written once, to files of limited size.
@Test func aFullLogMakesWayForANewOne() throws {
  let directory = FileManager.default.temporaryDirectory.appending(path: "rotation-\(UUID().uuidString)")
  try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(at: directory) }
  let path = directory.appending(path: "broker.log").path
  let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND, 0o644)
  #expect(descriptor >= 0)
  defer { close(descriptor) }
  let rotation = LogRotation(path: path, limit: 1000, kept: 3, descriptors: [descriptor])
  // In rounds, because others still write to the full file while one thread replaces it, however long that takes.
  for number in 0..<25 {
    DispatchQueue.concurrentPerform(iterations: 4) { writer in
      let line = "writer \(writer) line \(String(repeating: "0", count: 20))\(number)\n"
      _ = line.withCString { write(descriptor, $0, line.utf8.count) }
      rotation.rotateIfFull()
    }
  }
  let names = try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted()
  #expect(names == ["broker.log", "broker.log.1", "broker.log.2", "broker.log.3"])
  var lines: [Substring] = []
  for name in names {
    let text = try String(contentsOf: directory.appending(path: name), encoding: .utf8)
    #expect(text.utf8.count < 1000 + 4 * 50, "\(name)")
    lines += text.split(separator: "\n")
  }
  #expect(lines.count == 100 && Set(lines).count == 100 && lines.allSatisfy { $0.hasPrefix("writer") })
}

/// The output is not rotated if it goes to another file, a terminal or a journal.
@Test func aLogThatIsNotTheNamedFileIsLeftAlone() throws {
  let directory = FileManager.default.temporaryDirectory.appending(path: "rotation-\(UUID().uuidString)")
  try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(at: directory) }
  let other = directory.appending(path: "other").path
  let descriptor = open(other, O_WRONLY | O_CREAT | O_APPEND, 0o644)
  defer { close(descriptor) }
  _ = "12345".withCString { write(descriptor, $0, 5) }
  LogRotation(path: directory.appending(path: "broker.log").path, limit: 1, descriptors: [descriptor]).rotateIfFull()
  #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path) == ["other"])
}
