import Metadata
import Partitions
import Primitives
import Settings
import Wire

/// DescribeConfigs, versions 1–4: settings of topics, brokers, groups and client metrics, with sources and synonyms.
/// The values are always of the right type and in range. The documentation says if a setting has no effect.
final class ConfigsHandler {
  private let cluster: ClusterView

  init(_ cluster: ClusterView) { self.cluster = cluster }

  private typealias Row = DescribeConfigsResponse.DescribeConfigsResourceResult
  private typealias Found = SettingSources.Found

  func describeConfigs(_ context: RequestContext, _ request: DescribeConfigsRequest) {
    struct Resource: Hashable {
      var type: Int8
      var name: String
    }
    var response = DescribeConfigsResponse()
    var rows = 0
    context.each(request.resources.once { Resource(type: $0.resourceType, name: $0.resourceName) }) {
      [unowned self] resource in
      let result = self.describe(resource, request)
      // A text takes about as much memory as the rest of its row.
      rows += result.configs.count * (request.includeDocumentation ? 2 : 1)
      response.results.append(result)
      if rows > Self.maxDescribedConfigs { context.session.end("DescribeConfigs asks for more than \(rows) settings") }
    } then: {
      // Encoding and freeing the settings of all topics of a large cluster takes longer than a turn may.
      if response.results.count > 100 { context.reply(large: response) } else { context.reply(response) }
    }
  }

  /// Enough for all topics of a large cluster. There must be a limit, because a request may name any number of groups.
  private static let maxDescribedConfigs = 700_000

  private func describe(
    _ resource: DescribeConfigsRequest.DescribeConfigsResource, _ request: DescribeConfigsRequest
  ) -> DescribeConfigsResponse.DescribeConfigsResult {
    var result = DescribeConfigsResponse.DescribeConfigsResult()
    result.resourceType = resource.resourceType
    result.resourceName = resource.resourceName
    if let (code, message) = problem(withDescribing: resource) {
      result.errorCode = code.rawValue
      result.errorMessage = message
      return result
    }
    let key = ConfigResource(type: resource.resourceType, name: resource.resourceName)
    // As in Kafka, an empty list means all settings.
    let names = resource.configurationKeys.flatMap { $0.isEmpty ? nil : Set($0) }
    result.configs = rows(of: key, names, request)
    return result
  }

  private func problem(
    withDescribing resource: DescribeConfigsRequest.DescribeConfigsResource
  ) -> (ErrorCode, String)? {
    let (name, nodeID) = (resource.resourceName, cluster.nodeID)
    switch resource.resourceType {
    case 2:
      if let problem = TopicName.problem(name) { return (.invalidTopicException, problem) }
      return cluster.topic(named: name) == nil ? (.unknownTopicOrPartition, "The topic '\(name)' does not exist.") : nil
    case 4:
      if name.isEmpty || name == "\(nodeID)" { return nil }
      return (.invalidRequest, "Unexpected broker id, expected \(nodeID) or empty string, but received \(name)")
    case 16: return name.isEmpty ? (.invalidRequest, "Client metrics subscription name must not be empty") : nil
    case 32: return name.isEmpty ? (.invalidRequest, "Group name must not be empty") : nil
    default: return (.invalidRequest, "Resources of type \(resource.resourceType) have no settings here")
    }
  }

  private func rows(of resource: ConfigResource, _ names: Set<String>?, _ request: DescribeConfigsRequest) -> [Row] {
    let own = cluster.image.configs[resource] ?? [:]
    let sources = cluster.settings
    func rows(_ table: SettingTable, _ found: (Setting) -> [Found]) -> [Row] {
      let stated = resource == .broker(cluster.nodeID) ? Array(cluster.fileValues.keys) : []
      return table.all(with: stated + own.keys).filter { names?.contains($0.name) ?? true }.map { row($0, found($0), request) }
    }
    switch resource.type {
    case 2: return rows(TopicSettings.table) { sources.found($0, ofTopic: own[$0.name]) }
    case 16: return rows(ClientMetricsSettings.table) { SettingSources.found($0, own: own[$0.name], .clientMetrics) }
    case 32: return rows(GroupSettings.table) { sources.found($0, ofTopic: own[$0.name], source: .group) }
    default:
      guard resource == .clusterDefault else { return rows(BrokerSettings.forRequests, sources.found) }
      // Only those defaults of all brokers that are set.
      return rows(BrokerSettings.forRequests) { SettingSources.found($0, own: own[$0.name], .allBrokers) }.filter {
        $0.configSource == SettingSources.Source.allBrokers.rawValue
      }
    }
  }

  private func row(_ setting: Setting, _ found: [Found], _ request: DescribeConfigsRequest) -> Row {
    var row = Row()
    row.name = setting.name
    let isSecret = setting.rule.kind == .password
    row.value = isSecret ? nil : found.first?.value.description
    row.isSensitive = isSecret
    row.configSource = (found.first?.source ?? .standard).rawValue
    row.readOnly = setting.change == .atStart
    row.configType = setting.rule.kind.rawValue
    row.documentation = request.includeDocumentation ? setting.documentation : nil
    if request.wantsFileLogins { row.fileLogin = cluster.fileLogin(named: setting.name) }
    guard request.includeSynonyms else { return row }
    row.synonyms = found.map { found in
      var synonym = DescribeConfigsResponse.DescribeConfigsSynonym()
      synonym.name = found.name
      synonym.value = isSecret ? nil : found.stated.description
      synonym.source = found.source.rawValue
      return synonym
    }
    return row
  }

  /// ListConfigResources (key 74), versions 0–1: the resources that have settings. Version 0 lists only client metrics.
  func listConfigResources(_ context: RequestContext, _ request: ListConfigResourcesRequest) {
    let types: Set<Int8> = context.version == 0 ? [16] : Set(request.resourceTypes)
    // Any number of groups may have settings, so another thread lists them.
    context.reply(of: cluster.image) { Self.configResources(types, in: $0) }
  }

  /// All topics and brokers are listed, but groups and client metrics only if they have settings of their own. Without
  /// types, all types are listed.
  static func configResources(_ types: Set<Int8>, in image: MetadataImage) -> ListConfigResourcesResponse {
    var response = ListConfigResourcesResponse()
    guard types.isSubset(of: [2, 4, 8, 16, 32]) else { return ListConfigResourcesResponse(.unsupportedVersion) }
    func add(_ type: Int8, _ name: String) {
      guard types.isEmpty || types.contains(type) else { return }
      var resource = ListConfigResourcesResponse.ConfigResource()
      resource.resourceType = type
      resource.resourceName = name
      response.configResources.append(resource)
    }
    for topic in image.sortedTopics { add(2, topic.name) }
    for broker in image.sortedBrokers { add(4, "\(broker.id)") }
    for resource in image.configs.keys.filter({ $0.type == 16 || $0.type == 32 }).sorted() {
      add(resource.type, resource.name)
    }
    return response
  }
}
