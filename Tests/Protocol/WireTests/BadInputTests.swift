import KafkaVectors
import Primitives
import Testing
import Wire

/// Decoding any bytes gives a value or a typed error. It never traps, and never allocates memory only because of a
/// claimed length.
@Suite struct BadInputTests {
  @Test func randomBytesNeverTrap() {
    var random = RandomSource(seed: 7)
    var refused = 0
    for (_, type) in allMessages.sorted(by: { $0.key < $1.key }) {
      for _ in 0..<200 {
        let count = Int.random(in: 0...64, using: &random)
        let bytes = (0..<count).map { _ in
          random.chance(0.5) ? UInt8.random(in: 0...3, using: &random) : UInt8.random(in: 0...255, using: &random)
        }
        let version = Int16.random(in: type.validVersions, using: &random)
        if (try? type.decode(bytes, version: version)) == nil { refused += 1 }
      }
    }
    #expect(refused > 1000)
  }

  @Test func mutatedKafkaBytesNeverTrap() throws {
    var random = RandomSource(seed: 11)
    for file in try MessageVectorTests.files() {
      let type = try MessageVectorTests.type(of: file)
      for row in try VectorFiles.rows(file) where row["sample"] as? String == "full" {
        var bytes = VectorFiles.bytes(hex: try #require(row["hex"] as? String))
        guard let version = row["version"] as? Int, !bytes.isEmpty else { continue }
        for _ in 0..<20 {
          bytes[Int.random(in: 0..<bytes.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
          _ = try? type.decode(bytes, version: Int16(version))
        }
      }
    }
  }

  @Test func hugeCountIsRefusedBeforeAnythingIsAllocated() {
    // Metadata v9: a compact array that claims 2^28 topics in six bytes.
    #expect(throws: DecodeError.self) {
      try MetadataRequest.decode([0xff, 0xff, 0xff, 0xff, 0x0f, 0x00], version: 9)
    }
    // Before flexible versions: an array that claims two billion topics.
    #expect(throws: DecodeError.self) { try MetadataRequest.decode([0x7f, 0xff, 0xff, 0xff], version: 1) }
  }

  /// A topic takes three bytes in a frame but a hundred in memory. Thirty megabytes of topics would take a gigabyte.
  @Test func elementsMayNotTakeMuchMoreMemoryThanTheirBytes() {
    let count = 10 << 20
    let topics = [UInt8](repeating: 0, count: 2 * count)
    let frame = withUnsafeBytes(of: Int32(count).bigEndian) { Array($0) } + topics
    #expect(throws: DecodeError.invalidLength(count, at: 0)) { try MetadataRequest.decode(frame, version: 1) }
  }

  /// Goal: handling a name takes time, however short it is. So a request has no more than a hundred thousand of them.
  @Test(arguments: [100_000, 110_000]) func shortNamesCount(_ count: Int) {
    let names = [UInt8](repeating: 0, count: 2 * count)
    let frame = withUnsafeBytes(of: Int32(count).bigEndian) { Array($0) } + names
    let isAccepted = frame.withUnsafeBytes { bytes in
      (try? DescribeGroupsRequest.decode(bytes, version: 0, arrayBudget: 8 << 20)) != nil
    }
    #expect(isAccepted == (count == 100_000))
  }

  @Test func negativeLengthIsRefused() {
    #expect(throws: DecodeError.self) { try MetadataRequest.decode([0xff, 0xff, 0xff, 0xfe], version: 1) }
  }

  @Test func repeatedTagIsRefused() {
    // ApiVersions v3: name "a", version "b", two fields with tag 1.
    #expect(throws: DecodeError.repeatedTag(1, at: 7)) {
      try ApiVersionsRequest.decode([2, 97, 2, 98, 2, 1, 0, 1, 0], version: 3)
    }
  }

  /// A structure may have more tagged fields than the reader can mark as read.
  @Test func manyTaggedFieldsAreKept() throws {
    // ApiVersions v3: name "a", version "b", and a hundred fields that contain their tag.
    let bytes: [UInt8] = [2, 97, 2, 98, 100] + (UInt8(0)..<100).flatMap { [$0, 1, $0] }
    let request = try ApiVersionsRequest.decode(bytes, version: 3)
    #expect(request.unknownTags.fields.map(\.tag) == Array(UInt32(0)..<100))
    #expect(request.encoded(version: 3) == bytes)
    // Some known fields before the unknown ones.
    var record = PartitionChangeRecord()
    record.leader = 1
    record.directories = [.zero]
    record.unknownTags.fields = request.unknownTags.fields.filter { $0.tag > 8 }
    #expect(try PartitionChangeRecord.decode(record.encoded(version: 2), version: 2) == record)
  }

  /// Goal: the client id of an earlier request makes no difference, also in damaged headers. Method: reads every
  /// beginning of a header with and without it, each with a changed byte.
  @Test func damagedHeadersGiveTheSameErrors() {
    func outcome(_ frame: [UInt8], _ lastClientId: String?) -> String {
      frame.withUnsafeBytes { bytes -> String in
        do throws(DecodeError) {
          let (header, bodyStart) = try RequestHeader.decode(bytes, flexible: true, lastClientId: lastClientId)
          return "\(header) \(bodyStart)"
        } catch { return "\(error)" }
      }
    }
    var random = RandomSource(seed: 13)
    var whole: [UInt8] = []
    let header = RequestHeader(apiKey: .metadata, version: 12, correlationId: 7, clientId: "ada")
    header.encode(flexible: true, into: &whole)
    for count in 0...whole.count {
      for _ in 0..<100 {
        var bytes = Array(whole[..<count])
        #expect(outcome(bytes, "ada") == outcome(bytes, nil))
        guard count > 0 else { break }
        bytes[Int.random(in: 0..<count, using: &random)] = UInt8.random(in: 0...255, using: &random)
        #expect(outcome(bytes, "ada") == outcome(bytes, nil))
      }
    }
  }

  /// Tags must be written in ascending order. Otherwise nobody could read a record of the metadata log again.
  @Test func unknownTagsAreWrittenInTheirPlace() throws {
    var newest = PartitionChangeRecord()
    newest.leader = 1
    newest.eligibleLeaderReplicas = [2]
    newest.directories = [.zero]
    // Version 1 has the tags 1 and 8, but not 6.
    let older = try PartitionChangeRecord.decode(newest.encoded(version: 2), version: 1)
    #expect(older.unknownTags.fields.map(\.tag) == [6])
    #expect(try PartitionChangeRecord.decode(older.encoded(version: 1), version: 2) == newest)
    // Version 2 has tag 6. Its known value is used.
    var both = newest
    both.unknownTags = older.unknownTags
    #expect(try PartitionChangeRecord.decode(both.encoded(version: 2), version: 2) == newest)
  }

  @Test func unknownVersionIsRefused() {
    #expect(throws: DecodeError.unsupportedVersion(99)) { try FetchRequest.decode([], version: 99) }
  }

  /// librdkafka's request for all topics has three bytes too many. As in Kafka, they are ignored.
  @Test func bytesAfterTheEndAreIgnored() throws {
    let request = try MetadataRequest.decode([0, 0, 0, 0, 1, 0, 0], version: 13)
    #expect(request.topics == nil)
  }
}
