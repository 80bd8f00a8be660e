import Metadata
import Primitives
import Security
import Testing
import Wire

/// Access control entries, SCRAM credentials and quotas.
@Suite struct SecurityMetadataTests {
  private func creation(
    _ name: String, type: ResourceType = .topic, pattern: PatternType = .literal, principal: String = "User:ada",
    operation: AclOperation = .read, permission: AclPermissionType = .allow
  ) -> CreateAclsRequest.AclCreation {
    var creation = CreateAclsRequest.AclCreation()
    creation.resourceType = type.rawValue
    creation.resourceName = name
    creation.resourcePatternType = pattern.rawValue
    creation.principal = principal
    creation.host = "*"
    creation.operation = operation.rawValue
    creation.permissionType = permission.rawValue
    return creation
  }

  @Test func entriesAreWrittenOnceAndDeletedByFilter() throws {
    var h = Harness.cluster()
    var request = CreateAclsRequest()
    request.creations = [creation("a"), creation("a"), creation("ab", pattern: .prefixed), creation("b")]
    #expect(h.ask(request)?.results.map(\.errorCode) == [0, 0, 0, 0])
    #expect(h.follower.security.acls.entries.count == 3)
    let before = h.log.count
    #expect(h.ask(request)?.results.allSatisfy { $0.errorCode == 0 } == true)
    #expect(h.log.count == before, "what exists is not written again")

    var deletion = DeleteAclsRequest()
    var filter = DeleteAclsRequest.DeleteAclsFilter()
    filter.resourceTypeFilter = ResourceType.topic.rawValue
    filter.resourceNameFilter = "abc"
    filter.patternTypeFilter = PatternType.match.rawValue
    filter.principalFilter = nil
    filter.hostFilter = nil
    filter.operation = AclOperation.any.rawValue
    filter.permissionType = AclPermissionType.any.rawValue
    var all = filter
    all.resourceNameFilter = nil
    deletion.filters = [filter, all]
    let answer = h.ask(deletion)
    let response = try #require(answer)
    #expect(response.filterResults.map { $0.matchingAcls.count } == [1, 3])
    #expect(h.follower.security.acls.entries.isEmpty)
  }

  /// A filter that matches every entry.
  private var everything: DeleteAclsRequest.DeleteAclsFilter {
    var filter = DeleteAclsRequest.DeleteAclsFilter()
    filter.resourceTypeFilter = ResourceType.any.rawValue
    filter.resourceNameFilter = nil
    filter.patternTypeFilter = PatternType.any.rawValue
    filter.principalFilter = nil
    filter.hostFilter = nil
    filter.operation = AclOperation.any.rawValue
    filter.permissionType = AclPermissionType.any.rawValue
    return filter
  }

  /// Goal: a small request gets no huge response, and does not take long. Method: filters that all match everything.
  @Test func filtersThatRepeatThemselvesAreRefused() throws {
    var h = Harness.cluster()
    var request = CreateAclsRequest()
    request.creations = (0..<3000).map { creation("topic-\($0)") }
    let created = h.askInTurns(request).response
    #expect(created?.results.count == 3000 && created?.results.allSatisfy { $0.errorCode == 0 } == true)
    var deletion = DeleteAclsRequest()
    deletion.filters = Array(repeating: everything, count: 1000)
    let answer = h.askInTurns(deletion).response
    let results = try #require(answer).filterResults
    #expect(results.reduce(0) { $0 + $1.matchingAcls.count } == 18_000)
    #expect(results.last?.errorCode == ErrorCode.policyViolation.rawValue)
    #expect(h.image.security.acls.entries.isEmpty)
  }

  /// A snapshot gets a new generation, even if it has as many records as were applied before. So cached rights are
  /// void.
  @Test func aSnapshotHasAGenerationOfItsOwn() {
    var h = Harness.cluster()
    var request = CreateAclsRequest()
    request.creations = [creation("a")]
    #expect(h.ask(request)?.results.map(\.errorCode) == [0])
    let old = h.follower
    for snapshot in [old, MetadataImage()] {
      #expect(snapshot.replacing(old).security.generation > old.security.generation)
    }
  }

  @Test func entriesThatMeanNothingAreRefused() throws {
    var h = Harness.cluster()
    var request = CreateAclsRequest()
    request.creations = [
      creation("c", type: .cluster), creation(""), creation("a", type: .any), creation("a", pattern: .match),
      creation("a", principal: "ada"), creation("a", operation: .any), creation("a", permission: .unknown),
      creation(String(repeating: "x", count: 40_000)),
    ]
    let invalid = ErrorCode.invalidRequest.rawValue
    #expect(h.ask(request)?.results.allSatisfy { $0.errorCode == invalid } == true)
    #expect(h.image.security.acls.entries.isEmpty)
  }

  private func upsertion(
    _ name: String, _ mechanism: Int8 = 1, iterations: Int32 = 4096
  ) -> AlterUserScramCredentialsRequest.ScramCredentialUpsertion {
    var upsertion = AlterUserScramCredentialsRequest.ScramCredentialUpsertion()
    upsertion.name = name
    upsertion.mechanism = mechanism
    upsertion.iterations = iterations
    upsertion.salt = [1, 2, 3]
    upsertion.saltedPassword = ScramMechanism.sha256.hash.key(
      password: Array("secret".utf8), salt: [1, 2, 3], iterations: 4096)
    return upsertion
  }

  /// As in Apache Kafka, a request may change a user only once, even for different mechanisms.
  @Test func aUserIsNotChangedTwiceInOneRequest() throws {
    var h = Harness.cluster()
    var request = AlterUserScramCredentialsRequest()
    request.upsertions = [upsertion("ada", 1), upsertion("bob"), upsertion("ada", 2)]
    let answer = h.ask(request)
    let response = try #require(answer)
    #expect(response.results.map(\.user) == ["ada", "bob"])
    #expect(response.results.map(\.errorCode) == [ErrorCode.duplicateResource.rawValue, 0])
    #expect(h.follower.security.credentials[.sha256]?.keys.sorted() == ["bob"])
    #expect(h.follower.security.credentials[.sha512]?.isEmpty ?? true)
  }

  @Test func credentialsAreKeptWithoutThePassword() throws {
    var h = Harness.cluster()
    var request = AlterUserScramCredentialsRequest()
    request.upsertions = [upsertion("ada"), upsertion("bob", 3), upsertion("eve", iterations: 16385), upsertion("")]
    let answer = h.ask(request)
    let response = try #require(answer)
    #expect(response.results.map(\.user) == ["ada", "bob", "eve", ""])
    #expect(
      response.results.map(\.errorCode) == [
        0, ErrorCode.unsupportedSaslMechanism.rawValue, ErrorCode.unacceptableCredential.rawValue,
        ErrorCode.unacceptableCredential.rawValue,
      ])
    let expected = ScramCredential(.sha256, password: "secret", salt: [1, 2, 3], iterations: 4096)
    #expect(h.follower.security.credentials == [.sha256: ["ada": expected]])

    var removal = AlterUserScramCredentialsRequest()
    var deletion = AlterUserScramCredentialsRequest.ScramCredentialDeletion()
    deletion.name = "ada"
    deletion.mechanism = 1
    removal.deletions = [deletion]
    #expect(h.ask(removal)?.results.map(\.errorCode) == [0])
    #expect(h.ask(removal)?.results.map(\.errorCode) == [ErrorCode.resourceNotFound.rawValue])
  }

  private func quota(
    _ entity: [(String, String?)], _ key: String, _ value: Double?
  ) -> AlterClientQuotasRequest.EntryData {
    var entry = AlterClientQuotasRequest.EntryData()
    entry.entity = entity.map { type, name in
      var data = AlterClientQuotasRequest.EntityData()
      data.entityType = type
      data.entityName = name
      return data
    }
    var operation = AlterClientQuotasRequest.OpData()
    operation.key = key
    operation.value = value ?? 0
    operation.remove = value == nil
    entry.ops = [operation]
    return entry
  }

  @Test func theMostSpecificQuotaCounts() throws {
    var h = Harness.cluster()
    var request = AlterClientQuotasRequest()
    request.entries = [
      quota([("user", "ada"), ("client-id", nil)], "producer_byte_rate", 10),
      quota([("user", "ada")], "producer_byte_rate", 20), quota([("user", nil)], "producer_byte_rate", 30),
      quota([("client-id", "app")], "producer_byte_rate", 40), quota([("ip", nil)], "connection_creation_rate", 5),
    ]
    #expect(h.ask(request)?.entries.allSatisfy { $0.errorCode == 0 } == true)
    let quotas = h.follower.security.quotas
    #expect(quotas.limit(.producerByteRate, user: "ada", clientID: "app")?.limit == 10)
    #expect(quotas.limit(.producerByteRate, user: "bob", clientID: "app")?.limit == 30)
    #expect(
      quotas.limit(.producerByteRate, user: "bob", clientID: "app")?.entity
        == ClientQuotaEntity(user: .named("bob")), "the default applies to each user separately")
    #expect(quotas.limit(.consumerByteRate, user: "ada", clientID: "app") == nil)
    #expect(quotas.connectionLimit(ip: "10.0.0.1") == 5)
    request.entries = [quota([("user", nil)], "producer_byte_rate", nil)]
    _ = h.ask(request)
    #expect(h.follower.security.quotas.limit(.producerByteRate, user: "bob", clientID: "app")?.limit == 40)
  }

  @Test func quotasThatMeanNothingAreRefused() throws {
    var h = Harness.cluster()
    var request = AlterClientQuotasRequest()
    request.entries = [
      quota([], "producer_byte_rate", 1), quota([("host", "x")], "producer_byte_rate", 1),
      quota([("user", "")], "producer_byte_rate", 1), quota([("user", "a"), ("user", "b")], "producer_byte_rate", 1),
      quota([("user", "a"), ("ip", "::1")], "producer_byte_rate", 1), quota([("user", "a")], "speed", 1),
      quota([("user", "b")], "producer_byte_rate", 0), quota([("user", "c")], "producer_byte_rate", .nan),
      quota([("user", "d")], "producer_byte_rate", 1.5), quota([("user", "e")], "producer_byte_rate", .infinity),
      quota([("ip", "::1")], "connection_creation_rate", 3e9), quota([("ip", nil)], "connection_creation_rate", 1e-7),
      quota([("ip", "no address")], "connection_creation_rate", 1),
    ]
    let invalid = ErrorCode.invalidRequest.rawValue
    #expect(h.ask(request)?.entries.allSatisfy { $0.errorCode == invalid } == true)
    #expect(h.image.security.quotas.values.isEmpty)
  }

  /// Goal: heartbeats do not wait for a request with thousands of entries or quotas. Method: a turn may write ten
  /// records. What is named again in a later turn gets the same result as in the same turn.
  @Test func manyEntriesAndQuotasTakeSeveralTurns() {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = 20 }
    var creations = CreateAclsRequest()
    creations.creations = (0..<40).map { creation("topic-\($0)") } + [creation("topic-0")]
    let created = h.askInTurns(creations)
    #expect(created.response?.results.map(\.errorCode) == [Int16](repeating: 0, count: 41))
    #expect(created.written == [10, 10, 10, 10, 0])
    var deletion = DeleteAclsRequest()
    deletion.filters = [everything]
    let deleted = h.askInTurns(deletion)
    #expect(deleted.response?.filterResults.map(\.matchingAcls.count) == [40])
    #expect(deleted.written == [10, 10, 10, 10])
    #expect(h.follower.security.acls.entries.isEmpty)
    var quotas = AlterClientQuotasRequest()
    quotas.entries = (0..<20).map { quota([("user", "user-\($0)")], "producer_byte_rate", 1) }
    quotas.entries.append(quotas.entries[0])
    let altered = h.askInTurns(quotas)
    let codes = [Int16](repeating: 0, count: 20) + [ErrorCode.invalidRequest.rawValue]
    #expect(altered.response?.entries.map(\.errorCode) == codes)
    #expect(altered.written == [5, 5, 5, 5, 0])
  }

  /// All nodes keep this metadata in memory, so its size is limited. Deletions free space.
  @Test func allTogetherHasALimit() throws {
    var h = Harness.cluster()
    func fill(_ round: Int) -> [Int16] {
      var request = CreateAclsRequest()
      request.creations = (0..<200).map { creation("\(round)-\($0)-" + String(repeating: "x", count: 30_000)) }
      return h.ask(request)?.results.map(\.errorCode) ?? []
    }
    for round in 0..<6 { #expect(fill(round).allSatisfy { $0 == 0 }) }
    #expect(fill(6).allSatisfy { $0 == ErrorCode.policyViolation.rawValue })
    var deletion = DeleteAclsRequest()
    deletion.filters = [everything]
    let answer = h.askInTurns(deletion).response
    #expect(answer?.filterResults.first?.errorCode == 0)
    #expect(fill(9).allSatisfy { $0 == 0 })
  }

  /// A snapshot rebuilds everything, and equal metadata gives equal snapshots.
  @Test func snapshotsRebuildIt() throws {
    var h = Harness.cluster()
    var acls = CreateAclsRequest()
    acls.creations = [creation("a"), creation("b", pattern: .prefixed, permission: .deny)]
    _ = h.ask(acls)
    var users = AlterUserScramCredentialsRequest()
    users.upsertions = [upsertion("ada"), upsertion("bob", 2)]
    _ = h.ask(users)
    var quotas = AlterClientQuotasRequest()
    quotas.entries = [quota([("user", "ada"), ("client-id", nil)], "request_percentage", 12.5)]
    _ = h.ask(quotas)
    var rebuilt = MetadataImage()
    for record in h.follower.records() {
      try rebuilt.apply(try MetadataRecord.decode(record.encoded()), at: h.follower.offset)
    }
    #expect(rebuilt == h.follower)
    #expect(rebuilt.contentHash() == h.follower.contentHash())
    #expect(rebuilt.security.acls.entries.count == 2)
  }
}
