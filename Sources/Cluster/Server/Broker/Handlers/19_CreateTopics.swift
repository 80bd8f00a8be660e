import Primitives
import Settings
import Wire

extension CreateTopicsResponse {
  /// More topics would make a response that takes longer to encode than a turn may.
  private static let mostTopicsWithDefaults = 200

  /// The controller names only a new topic's own settings. KIP-525 wants all, and the broker knows their defaults.
  func withDefaults(_ sources: SettingSources) -> Self {
    guard topics.count <= Self.mostTopicsWithDefaults else { return self }
    func row(_ setting: Setting, own: String?) -> CreatableTopicConfigs {
      let found = sources.found(setting, ofTopic: own).first
      var row = CreatableTopicConfigs()
      (row.name, row.value) = (setting.name, found?.value.description)
      row.configSource = (found?.source ?? .standard).rawValue
      return row
    }
    let defaults = TopicSettings.table.all.map { row($0, own: nil) }
    var response = self
    for (index, topic) in topics.enumerated() where topic.errorCode == 0 {
      let own = (topic.configs ?? []).map { config in
        TopicSettings.table[config.name].map { row($0, own: config.value) } ?? config
      }
      response.topics[index].configs = own + defaults.filter { row in !own.contains { $0.name == row.name } }
    }
    return response
  }
}
