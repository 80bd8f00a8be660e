import Controller
import Primitives
import Testing
import Wire

/// `controller_mutation_rate` (KIP-599). Ada's clients may create and delete two partitions a second, and 22 at once.
@Suite struct MutationQuotaTests {
  private static let ada = RequestClient(user: "ada", clientID: "app")
  private let refused = ErrorCode.throttlingQuotaExceeded.rawValue

  private func cluster() -> Harness {
    var h = Harness.cluster()
    var part = AlterClientQuotasRequest.EntityData()
    part.entityType = "user"
    part.entityName = "ada"
    var operation = AlterClientQuotasRequest.OpData()
    operation.key = "controller_mutation_rate"
    operation.value = 2
    var entry = AlterClientQuotasRequest.EntryData()
    entry.entity = [part]
    entry.ops = [operation]
    var request = AlterClientQuotasRequest()
    request.entries = [entry]
    #expect(h.ask(request)?.entries.map(\.errorCode) == [0])
    return h
  }

  private func creation(_ topics: [(String, Int32)], validateOnly: Bool = false) -> CreateTopicsRequest {
    var request = CreateTopicsRequest()
    request.validateOnly = validateOnly
    request.topics = topics.map { name, partitions in
      var topic = CreateTopicsRequest.CreatableTopic()
      topic.name = name
      topic.numPartitions = partitions
      topic.replicationFactor = 1
      return topic
    }
    return request
  }

  /// A request may exceed the quota. The next one is rejected until enough time has passed.
  @Test func whoHasUsedItUpIsRefused() throws {
    var h = cluster()
    let first = h.ask(creation([("a", 20), ("b", 6), ("c", 1)]), version: 6, from: Self.ada)
    let response = try #require(first)
    #expect(response.topics.map(\.errorCode) == [0, 0, refused])
    #expect(response.throttleTimeMs == 2000)
    #expect(h.image.topicID("b") != nil && h.image.topicID("c") == nil)

    let early = h.ask(creation([("c", 1), ("a", 1)]), version: 7, from: Self.ada)
    #expect(early?.topics.map(\.errorCode) == [refused, ErrorCode.topicAlreadyExists.rawValue])
    let other = h.ask(creation([("d", 1)]), version: 7, from: RequestClient(user: "bob", clientID: "app"))
    #expect(other?.topics.map(\.errorCode) == [0] && other?.throttleTimeMs == 0)
    h.advance(.seconds(2))
    let late = h.ask(creation([("c", 1)]), version: 7, from: Self.ada)
    #expect(late?.topics.map(\.errorCode) == [0] && late?.throttleTimeMs == 0)
  }

  /// Clients of older versions do not know the error. They only have to wait.
  @Test func olderClientsOnlyWait() throws {
    var h = cluster()
    let first = h.ask(creation([("a", 24)]), version: 5, from: Self.ada)
    #expect(first?.topics.map(\.errorCode) == [0] && first?.throttleTimeMs == 1000)
    let second = h.ask(creation([("b", 2)]), version: 5, from: Self.ada)
    #expect(second?.topics.map(\.errorCode) == [0] && second?.throttleTimeMs == 2000)
  }

  /// As in Kafka, requests that only validate count, too.
  @Test func deletionsAndMorePartitionsCount() throws {
    var h = cluster()
    _ = h.ask(creation([("a", 3)]))
    #expect(h.ask(creation([("x", 23)], validateOnly: true), version: 7, from: Self.ada)?.topics.first?.errorCode == 0)

    var deletion = DeleteTopicsRequest()
    deletion.topicNames = ["a"]
    #expect(h.ask(deletion, version: 5, from: Self.ada)?.responses.map(\.errorCode) == [refused])
    var topic = CreatePartitionsRequest.CreatePartitionsTopic()
    topic.name = "a"
    topic.count = 5
    topic.assignments = nil
    var growth = CreatePartitionsRequest()
    growth.topics = [topic]
    #expect(h.ask(growth, version: 3, from: Self.ada)?.results.map(\.errorCode) == [refused])

    h.advance(.milliseconds(500))
    #expect(h.ask(growth, version: 3, from: Self.ada)?.results.map(\.errorCode) == [0])
    let deleted = h.ask(deletion, version: 4, from: Self.ada)
    #expect(deleted?.responses.map(\.errorCode) == [0] && deleted?.throttleTimeMs == 3500)
    #expect(h.image.topicID("a") == nil)
  }
}
