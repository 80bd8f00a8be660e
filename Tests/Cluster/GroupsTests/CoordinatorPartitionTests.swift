import Foundation
import Primitives
import ProjectFiles
import Testing

@testable import Groups

/// Goal: all clients and brokers find the same coordinator for a group. Method: compares with values that Apache
/// Kafka's own code has computed. One group has the hash without an absolute value.
@Test func groupsHashToPartitionsAsInKafka() throws {
  struct Row: Decodable {
    var group: String
    var javaHash: Int32
    var partition: Int32
  }
  let path =
    projectFile("Tests/Vectors/groups/coordinator-partitions.json").path
  let rows = try JSONDecoder().decode([Row].self, from: Data(contentsOf: URL(fileURLWithPath: path)))
  #expect(rows.contains { $0.javaHash == .min })
  for row in rows {
    #expect(javaHashCode(row.group) == row.javaHash)
    #expect(coordinatorPartition(for: row.group, count: 50) == PartitionID(row.partition))
  }
}
