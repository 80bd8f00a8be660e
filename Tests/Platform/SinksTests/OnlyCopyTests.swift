import Database
import Results
import Sinks
import Social
import Testing

/// The log has lost the first of three posts, and then the last. Later it gets another record in its place.
@Test(arguments: Store.allCases) func resultsOutliveTheEndOfACutLog(_ store: Store) throws {
  let world = try World(store)
  for text in ["a", "b", "c"] { try world.add(1, .post(text: text)) }
  let partition = PartitionName(.userActions, 1)
  let writer = try #require(world.writers[.timeline])
  let place = world.database.map(ResultPlace.database) ?? .files(world.folder.path)

  for _ in 0..<2 { #expect("\(writer.claim([partition: 1..<2]))".contains("--partial-log")) }
  #expect(try world.reader.progress(of: .timeline)[partition]?.next == 0)
  #expect(writer.claim([partition: 1..<3]).isEmpty)
  let other = LogRecord(offset: 2, timestamp: world.now, value: world.event(1, .post(text: "d")).json)
  let refusal = #expect(throws: DatabaseError.self) { try writer.apply([partition: [other]])[partition]?.get() }
  #expect(refusal?.message.contains("--partial-log") == true)
  #expect(try world.timeline(1) == ["c", "b", "a"])

  _ = try place.rebuild(.timeline)
  #expect(!"\(writer.claim([partition: 1..<2]))".contains("--partial-log"))
}

/// The log has already grown back to its former length.
@Test(arguments: Store.allCases) func divergedResultsReportNoProgress(_ store: Store) throws {
  let world = try World(store)
  for text in ["a", "b", "c"] { try world.add(1, .post(text: text)) }
  let partition = PartitionName(.userActions, 1)
  let writer = try #require(world.writers[.timeline])

  #expect(writer.claim([partition: 0..<3]).isEmpty)
  #expect(try world.reader.progress(of: .timeline)[partition]?.next == 3)
  let other = LogRecord(offset: 2, timestamp: world.now, value: world.event(1, .post(text: "d")).json)
  _ = try writer.apply([partition: [other]])[partition]?.get()
  #expect(try world.reader.progress(of: .timeline)[partition]?.next == 0)
  #expect(try world.timeline(1) == ["c", "b", "a"])
}
