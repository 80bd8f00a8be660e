import Testing

@testable import Monitor

@Test func aStandbyDoesNotCallItsResultsErased() {
  let erasure = PlatformView.Erasure(oldestDeletion: nil, isInUse: true)
  #expect(erasure.text(at: 0, isStandby: false, command: "erase") == "Erasure: every deletion is erased.")
  #expect(erasure.text(at: 0, isStandby: true, command: "erase")?.contains("its results may still have them") == true)
}
