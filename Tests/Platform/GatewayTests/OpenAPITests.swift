import Foundation
import HTTPServer
import Social
import Testing

@testable import Gateway

/// The document must match the gateway: paths, methods, query parameters and error codes.
@Test func theDocumentHasEveryRoute() throws {
  let document = try #require(
    JSONSerialization.jsonObject(with: Data(WebFiles.openAPI.body)) as? [String: Any])
  let paths = try #require(document["paths"] as? [String: [String: [String: Any]]])
  var described: [String: Set<String>] = [:]
  for (path, methods) in paths where path != WebFiles.openAPI.path {
    for (method, operation) in methods {
      let parameters = operation["parameters"] as? [[String: Any]] ?? []
      let names = parameters.filter { $0["in"] as? String == "query" }.compactMap { $0["name"] as? String }
      described[method.uppercased() + " " + path] = Set(names)
      let inPath = parameters.filter { $0["in"] as? String == "path" }.compactMap { $0["name"] as? String }
      #expect(inPath.allSatisfy { path.contains("{\($0)}") } && inPath.count == path.count { $0 == "{" }, "\(path)")
    }
  }
  let served = GatewayService.routes.filter { $0.path.hasPrefix("/v1/") }
  #expect(described == Dictionary(uniqueKeysWithValues: served.map { ("\($0.method) \($0.path)", Set($0.parameters)) }))
  #expect(paths[WebFiles.openAPI.path] != nil)
}

/// Every reference in the document must exist.
@Test func theDocumentsReferencesExist() throws {
  let text = String(decoding: WebFiles.openAPI.body, as: UTF8.self)
  let document = try #require(JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
  let schemas = try #require((document["components"] as? [String: Any])?["schemas"] as? [String: Any])
  for match in text.matches(of: /#\/components\/schemas\/(\w+)/) {
    #expect(schemas[String(match.output.1)] != nil, "\(match.output.1)")
  }
}

@Test func theDocumentNamesEveryOperationAndEvent() throws {
  let text = String(decoding: WebFiles.openAPI.body, as: UTF8.self)
  let document = try #require(JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
  let operations = try #require(document["paths"] as? [String: [String: [String: Any]]]).values.flatMap(\.values)
  #expect(Set(operations.compactMap { $0["operationId"] as? String }).count == operations.count)
  let types = text.matches(of: /"(\w+)": "#\/components\/schemas\/\w+Event"/).map { String($0.output.1) }
  #expect(Set(types) == Set(EventType.allCases.map(\.rawValue)))
}

@Test func theDocumentHasTheFieldsThatEachEventAccepts() throws {
  let document = try #require(JSONSerialization.jsonObject(with: Data(WebFiles.openAPI.body)) as? [String: Any])
  let schemas = try #require((document["components"] as? [String: Any])?["schemas"] as? [String: [String: Any]])
  func fields(of schema: [String: Any]) -> [String] {
    if let name = (schema["$ref"] as? String)?.split(separator: "/").last {
      return fields(of: schemas[String(name)] ?? [:])
    }
    let parts = schema["allOf"] as? [[String: Any]] ?? []
    return parts.flatMap(fields) + (schema["properties"] as? [String: Any] ?? [:]).keys
  }
  let references = try #require((schemas["Event"]?["discriminator"] as? [String: Any])?["mapping"] as? [String: String])
  for type in EventType.allCases {
    let described = Set(fields(of: ["$ref": references[type.rawValue] ?? ""]))
    #expect(described == Set(type.acceptedFields.map(\.rawValue) + ["meta"]), "\(type)")
  }
}
