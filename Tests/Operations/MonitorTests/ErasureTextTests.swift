import Testing

@testable import Monitor

@Test func aStandbySaysWhereADeletionMustBeErased() {
  let erasure = PlatformView.Erasure(oldestDeletion: 0, isInUse: true)
  #expect(erasure.text(at: 1000, isStandby: false, command: "erase")?.hasSuffix(" old.") == true)
  #expect(erasure.text(at: 1000, isStandby: true, command: "erase")?.hasSuffix("source, and then here: erase") == true)
}
