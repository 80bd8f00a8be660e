import Primitives
import Testing

@testable import Backup

@Suite struct RestoredAccessControl {
  private static let authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  private static let line = "authorizer.class.name=\(authorizer)"

  @Test func everyNodeNeedsTheOldAuthorizerEvenWithoutAnACL() throws {
    let old = try OldCluster()
    for id: Int32 in [1, 2] { try old.addNode(id, file: ["authorizer.class.name": Self.authorizer]) }
    try old.addTopic("posts", on: [1, 2])
    #expect(try old.refusal(voters: [1, 2]) == .openAccess(BrokerID(1), lacks: "an authorizer"))
    try old.restore(Self.line, voters: [1, 2])
    #expect(try old.refusal(node: 2, voters: [1, 2]) == .openAccess(BrokerID(2), lacks: "an authorizer"))
    try old.restore(node: 2, voters: [1, 2]) { $0.allowsOpenAccess = true }
    #expect(try old.restoredRecords("posts", node: 2).count == 3)
  }

  @Test func theOldBrokersRegistrationsShowThatClientsHadToAuthenticate() throws {
    let old = try OldCluster()
    try old.addNode(1, file: [:], usesSASL: true)
    #expect(try old.refusal() == .openAccess(BrokerID(1), lacks: "TLS or SASL"))
    try old.restore(Self.line)
  }
}
