import ClusterHost
import Libc

/// A file of an import. It is read several times, so a pipe or another encoding is first copied to a temporary file.
final class ImportInput {
  let name: String
  /// What is appended later has not been looked at, and is not read.
  private(set) var size = 0
  private var descriptor: Int32

  private static let pieceBytes = 256 << 10

  static func name(of path: String) -> String { path == "-" ? "standard input" : path }

  /// Without an `encoding`, the file is UTF-8.
  init(_ path: String, encoding: String?) throws(ClusterError) {
    name = Self.name(of: path)
    descriptor = path == "-" ? dup(0) : open(path, O_RDONLY | O_CLOEXEC)
    var status = stat()
    guard descriptor >= 0, fstat(descriptor, &status) == 0 else { throw failure }
    let isFile = status.st_mode & S_IFMT == S_IFREG && lseek(descriptor, 0, SEEK_CUR) == 0
    if isFile, encoding == nil {
      size = Int(status.st_size)
    } else {
      try copy(through: encoding.flatMap(Transcoder.init(from:)))
    }
  }

  deinit { close(descriptor) }

  func piece(at offset: Int) throws(ClusterError) -> [UInt8] {
    guard offset < size else { return [] }
    var bytes = [UInt8](repeating: 0, count: min(Self.pieceBytes, size - offset))
    let count = pread(descriptor, &bytes, bytes.count, off_t(offset))
    guard count >= 0 else { throw failure }
    guard count > 0 else { throw ClusterError(.system, "\(name) has changed during the import. Import it again") }
    bytes.removeLast(bytes.count - count)
    return bytes
  }

  private var failure: ClusterError { ClusterError(.system, "cannot read \(name): \(errorText())") }

  private func copy(through transcoder: Transcoder?) throws(ClusterError) {
    let (pipe, folder) = (descriptor, environmentVariable("TMPDIR") ?? "/tmp")
    defer { close(pipe) }
    var cannotCopy: ClusterError {
      ClusterError(.system, "cannot copy \(name) to \(folder): \(errorText()). Set TMPDIR to a folder with room for it")
    }
    var notInEncoding: ClusterError {
      ClusterError(.system, "line \(transcoder?.line ?? 1) of \(name) is not in the encoding that --encoding names")
    }
    var path = Array("\(folder)/streamsocial-import-XXXXXX".utf8CString)
    descriptor = mkstemp(&path)
    guard descriptor >= 0, unlink(path) == 0 else { throw cannotCopy }
    var bytes = [UInt8](repeating: 0, count: Self.pieceBytes)
    while case let count = read(pipe, &bytes, bytes.count), count != 0 {
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw failure }
      guard var rest = transcoder.map({ $0.utf8(of: bytes[..<count]) }) ?? bytes[..<count] else { throw notInEncoding }
      size += rest.count
      while !rest.isEmpty {
        let written = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        guard written > 0 else { throw cannotCopy }
        rest = rest.dropFirst(written)
      }
    }
    if transcoder?.isInsideCharacter == true { throw notInEncoding }
  }
}
