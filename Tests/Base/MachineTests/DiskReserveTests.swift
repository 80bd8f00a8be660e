import Machine
import SimulatedMachine
import Testing

/// Goal: on a full disk, a broker can write what it needs, but no records, and logs leave something for the quorum.
/// Method: the disk has the reserve and no other free space. At last everything is used, and then there is space again.
@Test func onlyNecessaryFilesGetTheReserve() throws {
  let disk = MemoryFileSystem()
  try disk.makeDirectory("/data")
  let reserve = DiskReserve(disk, in: "/data")
  for capacity in [nil, 3 * DiskReserve.bytes] {
    disk.capacity = capacity
    reserve.refill()
    #expect(!disk.exists("/data/.disk_reserve") && !reserve.isDiskFull, "the disk is small, or its size is unknown")
  }
  disk.capacity = 4 * DiskReserve.bytes
  reserve.refill()
  #expect(!reserve.isDiskFull && !reserve.canGrow)
  disk.capacity = DiskReserve.bytes
  #expect(reserve.isDiskFull && reserve.missingToStart == nil)

  let (node, logs) = (reserve.files(forLogs: false), reserve.files(forLogs: true))
  let small = [UInt8](repeating: 1, count: 100_000)
  try node.replace("/data/quorum-state", with: small, durable: true)
  try logs.replace("/data/0.index", with: small, durable: false)
  let half = [UInt8](repeating: 1, count: DiskReserve.bytes / 2)
  func write(_ name: String, _ files: any FileSystem) throws {
    try files.open("/data/" + name, create: true).write(bytes: half, at: 0)
  }
  #expect(throws: FileError.self) { try write("0.log", logs) }
  #expect(throws: FileError.self) { try write("1.index", logs) }
  try write("snapshot", node)
  #expect(throws: FileError.self) { try write("another", node) }
  #expect(try disk.contents(of: "/data/quorum-state") == small)

  disk.capacity = 0
  #expect(reserve.missingToStart == Int64(2 * DiskReserve.bytes))
  disk.capacity = 4 * DiskReserve.bytes
  #expect(reserve.canGrow)
  reserve.refill()
  #expect(!reserve.isDiskFull && !reserve.canGrow && reserve.missingToStart == nil)
}
