import Secrets
import Testing

/// The secrets that come into use after "old", and the news. A reading is nil if the file is missing.
private func outcome(of readings: [String?]) -> (used: [String], news: [Renewal<String>.News]) {
  var renewal = Renewal(inUse: "old")
  var used: [String] = []
  let news = readings.compactMap { reading in
    renewal.look {
      guard let reading else { throw SecretError("missing") }
      return reading
    } use: { content in
      guard content != "invalid" else { throw SecretError("invalid") }
      used.append(content)
    }
  }
  return (used, news)
}

@Test func aFileThatIsBeingWrittenCountsOnlyWhenItIsWhole() {
  let (used, news) = outcome(of: ["old", nil, "", "ne", "new", "new", "new"])
  #expect(used == ["new"] && news == [.renewed])
}

@Test func eachFailureKeepsTheOldSecretAndIsReportedOnce() {
  let (used, news) = outcome(of: [nil, nil, nil, "invalid", "invalid", "invalid"])
  #expect(used.isEmpty && news == [.kept(reason: "missing"), .kept(reason: "invalid")])
}

@Test func aRecurringFailureIsReportedAgain() {
  let (used, news) = outcome(of: [nil, nil, "old", "old", nil, nil])
  #expect(used.isEmpty && news == [.kept(reason: "missing"), .kept(reason: "missing")])
}
