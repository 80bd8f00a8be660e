import Machine
import Metadata
import Testing

@testable import Partitions

/// Goal: a setting without effect is named once, and thousands of them do not fill the broker's log. Method: counts the
/// log's lines.
@Suite struct SettingWarningsTests {
  /// Only the test's own thread writes and reads it.
  private final class Lines: @unchecked Sendable { var texts: [String] = [] }

  @Test func aSettingIsNamedAgainOnlyAfterItWasRemoved() {
    let lines = Lines()
    var warnings = SettingWarnings(Logger(node: 1) { lines.texts.append($0) })
    let topic = ConfigResource.topic("posts")
    warnings.look(at: [topic], in: [topic: ["preallocate": "true", "retention.ms": "1000"]])
    warnings.look(at: [topic], in: [topic: ["preallocate": "true"]])
    #expect(lines.texts.count == 1)
    #expect(lines.texts.first?.contains("setting=preallocate") == true)
    warnings.look(at: [topic], in: [:])
    warnings.look(at: [topic], in: [topic: ["preallocate": "true"]])
    #expect(lines.texts.count == 2)
  }

  @Test func onlyTheFirstOfVeryManyAreNamed() {
    let lines = Lines()
    var warnings = SettingWarnings(Logger(node: 1) { lines.texts.append($0) })
    let topics = (0..<1000).map { ConfigResource.topic("topic-\($0)") }
    warnings.look(at: topics, in: Dictionary(uniqueKeysWithValues: topics.map { ($0, ["preallocate": "true"]) }))
    #expect(lines.texts.count == 21)
  }
}
