import Database
import Feeds
import Foundation
import Primitives
import Results
import SQLiteResults
import Sinks
import Social
import Testing

@Test func choicesCloseTogetherCountMore() {
  var shared = SharedChoices(count: 3, halfLife: 1)
  shared.add([0, 1, 2])
  #expect(shared[0, 1] == 0.5 && shared[2, 1] == 0.5 && shared[0, 2] == 0.25)
  // The same in the opposite order. Unknown and repeated items do not count.
  shared.add([2, 1, 0, 0, 7, -1])
  #expect(shared[1, 0] == 1 && shared[2, 0] == 0.5 && shared[1, 1] == 2 && shared[0, 0] == 2)
}

/// Among all matrices with an empty diagonal, the model explains the choices best. At this minimum of the error, (G +
/// λI) B equals G outside the diagonal. The sizes are near multiples of the inversion's block size.
@Test(arguments: [1, 2, 3, 47, 48, 49, 97, 150]) func theModelSolvesItsEquation(count: Int) {
  var source = RandomSource(seed: UInt64(count))
  var shared = SharedChoices(count: count, halfLife: 5)
  for _ in 0..<200 { shared.add((0..<12).map { _ in Int(source.next() % UInt64(count)) }) }
  let lambda = 10.0
  let model = ItemModel(shared, lambda: lambda)
  var worst = 0.0
  for row in 0..<count {
    #expect(model.weights[row * count + row] == 0)
    for column in 0..<count where column != row {
      var sum = lambda * Double(model.weights[row * count + column])
      for item in 0..<count { sum += shared[row, item] * Double(model.weights[item * count + column]) }
      worst = max(worst, abs(sum - shared[row, column]))
    }
  }
  #expect(worst < 1e-3)
}

@Test func aFailedTrainingKeepsTheOldModel() throws {
  let folder = TemporaryFolder()
  var records: [LogRecord] = []
  for user: Int64 in 101...140 {
    for author: Int64 in 1...4 {
      let id = EventID(milliseconds: 1_750_000_000_000 + Int64(records.count), random: (0, UInt64(user)))
      let event = Event(id: id, user: UserID(number: user), .follow(UserID(number: author)))
      records.append(LogRecord(offset: Int64(records.count), timestamp: id.milliseconds, value: event.json))
    }
  }
  let partition = PartitionName(.userActions, 0)
  let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)
  let file = try PartitionFile.claim(.recommendations, of: partition, counts: counts, log: 0..<0, in: folder.path)
  #expect(try file.apply(records) == .applied)
  let reader = SocialReader(directory: folder.path)
  let report = try #require(try reader.buildModel())
  #expect(report.authors == 4 && report.people == 40)
  let model = try Connection(path: folder.path + "/recommendations/model.db", .write)
  func kept() throws -> Int64? { try model.integer("SELECT sum(length(weights)) FROM author WHERE user <= 4") }
  #expect(try kept() == 64)
  try model.execute(
    """
    CREATE TRIGGER stop BEFORE INSERT ON ranking
    BEGIN SELECT raise(ABORT, 'the process died'); END
    """)
  #expect(throws: DatabaseError.self) { try reader.buildModel() }
  #expect(try kept() == 64)
}

/// Goal: a damaged model costs its recommendations, and only until the next training. Method: replace its file by one
/// that is empty or has other bytes.
@Test func aDamagedModelIsReplaced() throws {
  let folder = TemporaryFolder()
  let records = (0..<120).map { index in
    let id = EventID(milliseconds: 1_750_000_000_000 + Int64(index), random: (0, UInt64(index)))
    let event = Event(id: id, user: UserID(number: 101 + Int64(index / 3)), .follow(UserID(number: 1 + Int64(index % 3))))
    return LogRecord(offset: Int64(index), timestamp: id.milliseconds, value: event.json)
  }
  let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)
  let file = try PartitionFile.claim(
    .recommendations, of: PartitionName(.userActions, 0), counts: counts, log: 0..<0, in: folder.path)
  #expect(try file.apply(records) == .applied)
  let reader = SocialReader(directory: folder.path)
  for bytes in [Data(), Data(repeating: 7, count: 8192)] {
    for suffix in ["-wal", "-shm"] {
      try? FileManager.default.removeItem(atPath: folder.path + "/recommendations/model.db" + suffix)
    }
    try bytes.write(to: URL(fileURLWithPath: folder.path + "/recommendations/model.db"))
    #expect(try reader.feeds.recommendations(for: 101).isEmpty)
    #expect(try reader.buildModel()?.authors == 3)
  }
}
