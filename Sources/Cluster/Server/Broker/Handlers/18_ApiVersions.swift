import Metadata
import Primitives
import Wire

/// ApiVersions, versions 0–4. Each listener lists the APIs that it serves. The client's software name is checked
/// (KIP-511), but not used.
enum ApiVersionsHandler {
  static func apiVersions(_ context: RequestContext, _ request: ApiVersionsRequest) {
    let version = context.version
    var response = ApiVersionsResponse()
    if version >= 3, !isSoftwareName(request.clientSoftwareName) || !isSoftwareName(request.clientSoftwareVersion) {
      response.errorCode = ErrorCode.invalidRequest.rawValue
      return context.reply(response)
    }
    response.apiKeys = context.session.server.apis.map { api in
      var entry = ApiVersionsResponse.ApiVersion()
      entry.apiKey = api.key.rawValue
      entry.minVersion = api.announced.lowerBound
      entry.maxVersion = api.announced.upperBound
      return entry
    }
    guard version >= 3 else { return context.reply(response) }
    // Only version 4 may list features whose minimum is 0 (KAFKA-17011).
    response.supportedFeatures = Feature.all.filter { version >= 4 || $0.levels.lowerBound > 0 }.map { feature in
      var key = ApiVersionsResponse.SupportedFeatureKey()
      key.name = feature.name
      key.minVersion = feature.levels.lowerBound
      key.maxVersion = feature.levels.upperBound
      return key
    }
    response.finalizedFeatures = context.image.features.sorted { $0.key < $1.key }.map { name, level in
      var key = ApiVersionsResponse.FinalizedFeatureKey()
      key.name = name
      key.maxVersionLevel = level
      key.minVersionLevel = level
      return key
    }
    response.finalizedFeaturesEpoch = context.image.offset.rawValue
    context.reply(response)
  }
}

/// Kafka's pattern: alphanumeric, with `-` and `.` inside.
private func isSoftwareName(_ text: String) -> Bool {
  func isAlphanumeric(_ c: UInt8) -> Bool { (48...57).contains(c) || (65...90).contains(c) || (97...122).contains(c) }
  guard let first = text.utf8.first, let last = text.utf8.last, isAlphanumeric(first), isAlphanumeric(last) else {
    return false
  }
  return text.utf8.allSatisfy { isAlphanumeric($0) || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") }
}
