import Machine

/// Durability for files that another process wrote. Bytes that can be read are not necessarily on the disk.
extension FileSystem {
  /// Writes a file's bytes from `start` on again, so that its next fsync covers them.
  ///
  /// After a failed writeback, Linux keeps the pages readable, marks them clean, and reports the error only once. A
  /// later fsync succeeds without writing them, even in another process.
  func redirty(_ path: String, from start: Int = 0) throws(FileError) {
    let chunkBytes = 2 << 20
    let file = try open(path, create: false)
    let size = try file.size()
    for chunk in stride(from: start - start % chunkBytes, to: size, by: chunkBytes) {
      let position = max(start, chunk)
      let bytes = try file.read(at: position, count: min(size, chunk + chunkBytes) - position)
      // The failed pages' block mappings are not to be trusted either.
      unload(chunk..<chunk + chunkBytes, of: path)
      do throws(FileError) { try file.write(bytes: bytes, at: position) } catch {
        guard error.kind == .noSpace else { throw error }
        // A node must start on a full copy-on-write file system. Its recovery then reads what the disk has.
        return evict(path)
      }
    }
  }

  /// Fsyncs a directory and the regular files in it.
  func syncFiles(in directory: String) throws(FileError) {
    // Closing any descriptor of the lock file would release the process's POSIX lock.
    for path in try list(directory).filter({ $0 != ".lock" }).map({ "\(directory)/\($0)" }) where isFile(path) {
      do throws(FileError) { try openToRead(path).sync() } catch {
        // A file that this process may not read holds none of its data.
        if error.kind == .permission, error.operation == "open" { continue }
        // The next start's fsync would succeed, so it must read what the disk has.
        evict(path)
        throw error
      }
    }
    try syncDirectory(directory)
  }

  private func evict(_ path: String) { unload(0..<Int(Int32.max), of: path) }
}
