import CommitLog
import Foundation
import PosixFiles
import Primitives
import Testing

/// Goal: a broken symbolic link in a partition's folder does not prevent a broker's start. Method: the link is named
/// like a segment.
@Test func aLinkThatLeadsNowhereIsNoSegment() throws {
  let folder = FileManager.default.temporaryDirectory.appending(path: "foreign-\(UUID().uuidString)").path
  defer { try? FileManager.default.removeItem(atPath: folder) }
  let files = PosixFileSystem()
  try files.makeDirectory(folder)
  let log = try PartitionLog.create(directory: folder, config: LogConfig(), fileSystem: files, now: 0)
  try log.close(clean: true)
  try FileManager.default.createSymbolicLink(
    atPath: folder + "/00000000000000000099.log", withDestinationPath: folder + "/nowhere")
  let again = try PartitionLog.open(
    directory: folder, config: LogConfig(), fileSystem: files, recoveryPoint: .zero, logStartOffset: nil,
    wasCleanShutdown: true, now: 0)
  #expect(again.segmentBaseOffsets == [.zero])
}
