import CommitLog
import Machine
import Primitives
import Testing

/// The first block of a journal of release 0.5, without its zeros.
private let firstBlock = "53534a31165159af8877665544332211"
/// Its only round: the offsets 0 and 1 of `posts-0` in epoch 3, and a cut at offset 1.
private let round = """
  8877665544332211b34d5bde0c0100000100000000000000070000000000000001000000000000000000000005706f737473
  0000000000000000ffffffff4700000000000000000000000000003b00000003024690bf8600000000000000000000000000
  000000000000000000ffffffffffffffffffffffffffff000000011200000001066f6e650007000000000000000100000000
  0000000000000005706f7374730100000000000000030000004700000000000000000000010000003b00000003024690bf86
  00000000000000000000000000000000000000000000ffffffffffffffffffffffffffff000000011200000001066f6e6500
  070000000000000001000000000000000000000005706f7374730100000000000000ffffffff00000000
  """

private func bytes(_ hex: String) -> [UInt8] {
  let digits = hex.compactMap(\.hexDigitValue)
  return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
}

@Test func aRecordedJournalIsReplayed() throws {
  let bench = try JournalBench()
  try bench.disk.makeDirectory("logs/journal_of_streamsocial_do_not_delete")
  let file = try bench.disk.open("logs/journal_of_streamsocial_do_not_delete/1.log", create: true)
  try file.write(bytes: bytes(firstBlock), at: 0)
  try file.write(bytes: bytes(round), at: 4096)

  try bench.start()

  #expect(bench.store.isWhole)
  #expect(bench.foundLog()?.logEndOffset == Offset(1))
  #expect(bench.foundLog()?.latestEpoch == LeaderEpoch(3))
}
