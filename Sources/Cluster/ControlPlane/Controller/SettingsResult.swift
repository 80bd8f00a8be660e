import Wire

/// A resource's row in the responses to DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.
package protocol SettingsResult: WireStruct {
  var resourceType: Int8 { get set }
  var resourceName: String { get set }
  var errorCode: Int16 { get set }
  var errorMessage: String? { get set }
}

extension SettingsResult {
  package init(_ type: Int8, _ name: String, code: Int16 = 0, message: String? = nil) {
    self.init()
    resourceType = type
    resourceName = name
    errorCode = code
    errorMessage = message
  }
}

extension DescribeConfigsResponse.DescribeConfigsResult: SettingsResult {}
extension AlterConfigsResponse.AlterConfigsResourceResponse: SettingsResult {}
