import Foundation
import ProjectFiles
import Settings
import Testing

private func section(_ title: String, _ settings: [Setting]) -> String {
  let rows = settings.sorted { $0.name < $1.name }.filter { $0.withoutEffect == nil }.map { setting in
    let standard = setting.inherits.first.map { "the broker's `\($0.name)`" } ?? setting.standard ?? ""
    return "| `\(setting.name)` | \(standard) | \(setting.documentation.replacing("|", with: "\\|")) |\n"
  }
  return "\n### \(title)\n\n| setting | default | meaning |\n|---|---|---|\n" + rows.joined()
}

/// If the page differs from the tables of settings, this test fails and corrects it.
@Test func theManualListsEverySettingThatHasAnEffect() throws {
  let brokers = BrokerSettings.table.all
  let page = projectFile("docs/reference/settings.md")
  let text = try String(contentsOf: page, encoding: .utf8)
  let heading = "\n## All settings\n"
  let expected = [
    text.components(separatedBy: heading)[0], heading,
    "\nThese tables are generated from the broker's source. Static settings need a restart; dynamic ones do not.\n",
    section("Static broker settings", brokers.filter { $0.change != .anyTime }),
    section("Dynamic broker settings", brokers.filter { $0.change == .anyTime }),
    section("Topic settings", TopicSettings.table.all),
    section("Group settings", GroupSettings.table.all),
  ].joined()
  guard text != expected else { return }
  try expected.write(to: page, atomically: true, encoding: .utf8)
  Issue.record("docs/reference/settings.md was out of date. It is corrected now: check and commit it.")
}
