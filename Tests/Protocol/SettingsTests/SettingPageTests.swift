import Foundation
import ProjectFiles
import Settings
import Testing

private func section(_ title: String, _ settings: [Setting]) -> String {
  let rows = settings.sorted { $0.name < $1.name }.filter { $0.withoutEffect == nil }.map { setting in
    let standard = setting.inherits.first.map { "the broker's `\($0.name)`" } ?? setting.standard ?? ""
    return "| `\(setting.name)` | \(standard) | \(setting.documentation.replacing("|", with: "\\|")) |\n"
  }
  return "\n## \(title)\n\n| setting | default | meaning |\n|---|---|---|\n" + rows.joined()
}

/// If the page differs from the tables of settings, this test fails and corrects it.
@Test func theManualListsEverySettingThatHasAnEffect() throws {
  let brokers = BrokerSettings.table.all
  let expected = [
    "# All settings\n\nThis page is generated from the brokers' own tables. [Settings](settings.md) says where to put "
      + "them, and how they differ from Apache Kafka's.\n",
    section("Brokers, in their files", brokers.filter { $0.change != .anyTime }),
    section("Brokers, also while they run", brokers.filter { $0.change == .anyTime }),
    section("Topics", TopicSettings.table.all),
    section("Groups", GroupSettings.table.all),
  ].joined()
  let page = projectFile("docs/reference/all-settings.md")
  guard (try? String(contentsOf: page, encoding: .utf8)) != expected else { return }
  try expected.write(to: page, atomically: true, encoding: .utf8)
  Issue.record("docs/reference/all-settings.md was out of date. It is corrected now: check and commit it.")
}
