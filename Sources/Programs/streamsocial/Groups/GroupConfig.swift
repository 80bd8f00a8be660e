import ClusterHost
import CommandLineTool
import JSON
import KafkaClient

/// `streamsocial groups config`: shows, sets and removes a group's settings.
enum GroupConfig {
  static let all = Option.flag("all", help: "Show all settings, with the source of each value")

  static let command: Command = Command(
    "config", summary: "Show or change a group's settings",
    discussion: "A group can get its settings before it exists.",
    positionals: [ConsumerGroups.group, SettingArguments.pairs],
    options: [SettingArguments.unset.spec, all.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial groups config workers", "the group's own settings"),
      Example("streamsocial groups config workers share.delivery.count.limit=3", "three attempts for each record"),
      Example("streamsocial groups config workers --unset share.delivery.count.limit", "back to the default"),
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    let changes = try SettingArguments.changes(arguments.positionals.dropFirst(), arguments)
    let admin = try await SharedOptions.connect(arguments)
    let timeout = SharedOptions.patience(arguments)
    let showing = "groups config \(Shell.word(name))"
    guard !changes.isEmpty else {
      show(try await admin.settings(ofGroup: name, timeout: timeout), of: name, arguments)
      return .success
    }
    try await SharedOptions.changing("group “\(name)” was not altered", by: admin, arguments, shownBy: showing) {
      () throws(BrokerError) in try await admin.alterGroup(name, settings: changes, timeout: timeout)
    }
    let json: JSON = ["id": name.json, "changed": .object(changes.map { ($0.name, $0.value.json) })]
    let text = "altered \(name). Next: \(SharedOptions.place(arguments).command(showing))"
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text)
    return .success
  }

  private static func show(_ settings: [GroupSetting], of name: String, _ arguments: Arguments) {
    func source(_ setting: GroupSetting) -> String { setting.inheritedFrom?.name ?? "group" }
    let own = settings.filter { $0.inheritedFrom == nil }
    if arguments[SharedOptions.output] == "json" {
      let json: JSON = [
        "id": name.json, "configs": .object(own.map { ($0.name, $0.value.json) }),
        "settings": .array(settings.map { ["name": $0.name.json, "value": $0.value.json, "source": source($0).json] }),
      ]
      return Terminal.print(json.text())
    }
    var table = Table(["SETTING", "VALUE", "SOURCE"])
    for setting in arguments[all] ? settings : own { table.add([setting.name, setting.value, source(setting)]) }
    let defaults = SharedOptions.place(arguments).command("groups config \(Shell.word(name)) --all")
    Terminal.print(
      table.rows.isEmpty ? "\(name) has no settings of its own. To see the defaults: \(defaults)" : table.rendered())
  }
}
