import Machine

/// The open files of all logs that belong to one thread. A file is opened when it is needed. If more than ``limit``
/// files are open, the least recently used one is closed.
///
/// Two threads must not use it at the same time. A log that moves to another thread takes its own files along
/// (``PartitionLog/openFiles``).
public final class OpenFiles {
  /// An element of a ring that is sorted by the last use. The first element has no file. It connects the newest and the
  /// oldest one.
  private struct Place {
    var owner: ObjectIdentifier?
    var file: (any StoredFile)?
    var newer = 0
    var older = 0
  }

  /// The largest number of open files, at least 1.
  public let limit: Int
  /// The number of open files.
  public private(set) var count = 0
  /// Gets the files of large segments after their deletion, to release them on another thread. The disk frees a deleted
  /// file when it is closed, and for a cached file of 1 GB this takes long. If nil, the log closes them itself.
  public var closeDeleted: ((any StoredFile) -> Void)?
  // Every read and write of a log uses it. A change of it runs no code that uses this object.
  @exclusivity(unchecked) private var places = [Place()]
  private var free: [Int] = []

  public init(limit: Int) { self.limit = max(1, limit) }

  /// The owner's file. Nil if it was closed.
  func file(at place: Int, of owner: ObjectIdentifier) -> (any StoredFile)? {
    guard place < places.count, places[place].owner == owner else { return nil }
    if places[0].older != place {
      detach(place)
      attach(place)
    }
    return places[place].file
  }

  /// Adds a file that was just opened. Returns its place.
  func add(_ file: any StoredFile, of owner: ObjectIdentifier) -> Int {
    if count == limit { close(places[0].newer) }
    let place = free.popLast() ?? places.count
    if place == places.count { places.append(Place()) }
    places[place].owner = owner
    places[place].file = file
    attach(place)
    count += 1
    return place
  }

  /// Closes the file, unless another file is now in its place. Others who still use it can finish.
  func remove(at place: Int, of owner: ObjectIdentifier) {
    if place < places.count, places[place].owner == owner { close(place) }
  }

  /// Closes the least recently used files while the process has too few descriptors. Keeps at least one file.
  func yield(to fileSystem: any FileSystem) {
    while count > 1, fileSystem.isShortOfFiles { close(places[0].newer) }
  }

  private func close(_ place: Int) {
    detach(place)
    places[place].owner = nil
    places[place].file = nil
    free.append(place)
    count -= 1
  }

  private func detach(_ place: Int) {
    let (newer, older) = (places[place].newer, places[place].older)
    places[newer].older = older
    places[older].newer = newer
  }

  private func attach(_ place: Int) {
    let newest = places[0].older
    places[place].newer = 0
    places[place].older = newest
    places[newest].newer = place
    places[0].older = place
  }
}

/// A segment's `.log` file, which is open only while it is used.
final class SegmentFile: StoredFile {
  private(set) var path: String
  private let fileSystem: any FileSystem
  private(set) var openFiles: OpenFiles
  private var place = 0
  private var isRemoved = false

  init(path: String, fileSystem: any FileSystem, openFiles: OpenFiles) {
    self.path = path
    self.fileSystem = fileSystem
    self.openFiles = openFiles
  }

  /// Opens the file. If `create` is true, a missing file is created.
  func open(create: Bool) throws(FileError) { _ = try opened(create: create) }

  /// If the file is open, it now belongs to `others`.
  func move(to others: OpenFiles) {
    guard others !== openFiles else { return }
    let file = openFiles.file(at: place, of: ObjectIdentifier(self))
    close()
    openFiles = others
    if let file { place = others.add(file, of: ObjectIdentifier(self)) }
  }

  /// Closes the file until it is needed again.
  func close() { openFiles.remove(at: place, of: ObjectIdentifier(self)) }

  /// Call it before the file is deleted. Slices of it can then no longer be read.
  func remove() {
    close()
    isRemoved = true
  }

  /// The open file, for ``OpenFiles/closeDeleted``. Nil if that is not set, or if descriptors are scarce.
  func heldForDeletion() -> (any StoredFile)? {
    guard openFiles.closeDeleted != nil, !fileSystem.isShortOfFiles else { return nil }
    return try? opened()
  }

  /// Call it after the file was renamed.
  func renamed(to path: String) { self.path = path }

  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    isRemoved ? 0 : try opened().read(at: position, into: buffer)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) {
    try opened().write(bytes, at: position)
  }

  func size() throws(FileError) -> Int { try opened().size() }
  func truncate(to size: Int) throws(FileError) { try opened().truncate(to: size) }
  func sync() throws(FileError) { try opened().sync() }
  var descriptor: Int32? { isRemoved ? nil : try? opened().descriptor }

  private func opened(create: Bool = false) throws(FileError) -> any StoredFile {
    if let file = openFiles.file(at: place, of: ObjectIdentifier(self)) { return file }
    let file = try fileSystem.open(path, create: create)
    place = openFiles.add(file, of: ObjectIdentifier(self))
    openFiles.yield(to: fileSystem)
    return file
  }
}
