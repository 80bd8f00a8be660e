extension IncrementalAlterConfigsRequest {
  /// Sets these settings of one resource, and removes those whose value is nil.
  package init(type: Int8, name: String, _ settings: [(name: String, value: String?)]) {
    self.init()
    var resource = AlterConfigsResource()
    resource.resourceType = type
    resource.resourceName = name
    resource.configs = settings.map { setting in
      var config = AlterableConfig()
      config.name = setting.name
      config.value = setting.value
      config.configOperation = setting.value == nil ? 1 : 0
      return config
    }
    resources = [resource]
  }
}
