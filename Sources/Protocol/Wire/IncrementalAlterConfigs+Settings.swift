extension IncrementalAlterConfigsRequest {
  /// Sets these settings of one resource, and removes those whose value is nil.
  package init(type: Int8, name: String, _ settings: [(name: String, value: String?)]) {
    self.init()
    var resource = AlterConfigsResource()
    (resource.resourceType, resource.resourceName) = (type, name)
    resource.configs = settings.map { setting in
      var config = AlterableConfig()
      (config.name, config.value, config.configOperation) = (setting.name, setting.value, setting.value == nil ? 1 : 0)
      return config
    }
    resources = [resource]
  }
}
