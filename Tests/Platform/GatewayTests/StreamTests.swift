import Sinks
import Social
import Testing
import Visibility

@testable import Feeds
@testable import Gateway

private let partitions = PartitionNumbers(PartitionCounts(userActions: 2, contentInteractions: 1, systemEvents: 1))

private func entry(_ partition: Int, _ offset: Int64, user: UserID = 1, _ type: EventType = .post, other: UserID = 99, name: String = "x", at stamp: Int64 = 0)
  -> StreamEntry
{
  let id = EventID(milliseconds: stamp, random: (UInt64(partition), UInt64(offset)))
  let json = """
    {"id":"\(id)","type":"\(type.rawValue)","user_id":\(user),"target_id":\(other),"post_id":"\(other)-\(id)",
     "text":"x","millis":1,"reaction":"x","handle":"\(name)"}
    """
  var entry = StreamEntry(partition: partition, next: offset + 1)
  (entry.event, entry.arrival) = (try? Event(json: Array(json.utf8)), stamp)
  #expect(entry.event != nil)
  if entry.event?.writing != nil { entry.mentions = [(name, name, [])] }
  entry.lines = Array("data: \(partition)@\(offset)\n\n".utf8)
  return entry
}

private func ring(capacity: Int = 1 << 20, _ entries: [StreamEntry] = []) -> EventRing {
  var ring = EventRing(partitions: partitions.count, capacity: capacity)
  for partition in 0..<partitions.count { ring.began(partition, at: 10) }
  for entry in entries { ring.append(entry) }
  return ring
}

/// The bytes that a stream sends, read a few at a time. Nil if it must first read from the log.
private func read(_ listener: Listener, _ ring: EventRing, window: Int = 7) -> String? {
  var text: [UInt8] = []
  let space = UnsafeMutableRawBufferPointer.allocate(byteCount: window, alignment: 1)
  defer { space.deallocate() }
  var ring = ring
  while true {
    var filled = 0
    guard listener.write(from: &ring, to: space, &filled) else { return nil }
    if filled == 0 { return String(decoding: text, as: UTF8.self) }
    text += space[..<filled]
  }
}

@Suite struct StreamTests {
  @Test func positionsAreReadBack() throws {
    let position = try #require(StreamPosition("120.118-400-88", partitions))
    #expect(position.next == [120, 118, 400, 88])
    var line: [UInt8] = []
    position.write(partitions, to: &line)
    #expect(String(decoding: line, as: UTF8.self) == "120.118-400-88")
    for text in [
      "", "-", "1-2-3", "1.2.3-4-5", "1.2-3-4-5", "1.-2-3-4", "1.x-2-3", "1.+2-3-4", "9999999999999999999.1-2-3",
    ] {
      #expect(StreamPosition(text, partitions) == nil, "\(text)")
    }
  }

  @Test func idsOfAllReleasesAreReadBack() {
    let id = StreamID(time: 1_750_000_000_000, authors: .max)
    var (plain, marked) = ([UInt8](), [UInt8]())
    id.write(StreamPosition(next: [1, 2, 3, 4]), partitions, to: &plain)
    id.write(mark: "m12.345.mA", to: &marked)
    for (bytes, position) in [(plain, "1.2-3-4"), (marked, "m12.345.mA")] {
      #expect(StreamID.split(String(decoding: bytes, as: UTF8.self), partitions) == (id, position))
      #expect(StreamID.split(position, partitions) == (StreamID(), position))
      #expect(bytes.count <= position.count + StreamID.longestAddition)
    }
  }

  @Test func aRecordThatIsNewerThanItsPositionIsFromAnotherLog() {
    var (ring, record) = (ring(), entry(0, 10))
    record.arrival = 5000
    ring.append(record, now: 4000)
    let position = StreamPosition(next: [11, 10, 10, 10])
    #expect(ring.hasOtherRecords(before: position, givenAt: 3000))
    #expect(!ring.hasOtherRecords(before: position, givenAt: ring.time))
    #expect(!ring.hasOtherRecords(before: StreamPosition(next: [10, 10, 10, 10]), givenAt: 3000))
  }

  @Test func eachEventComesOnceWithItsPosition() throws {
    var ring = ring()
    let listener = Listener(StreamFilter(), partitions, at: try #require(ring.position))
    #expect(listener.enter(ring) && read(listener, ring) == "")
    ring.append(entry(0, 10))
    ring.append(entry(2, 10))
    #expect(listener.hasNews(&ring))
    #expect(read(listener, ring) == "id: 11.10-10-10\ndata: 0@10\n\nid: 11.10-11-10\ndata: 2@10\n\n")
    #expect(read(listener, ring) == "" && listener.events == 2)
    listener.sayPosition()
    #expect(read(listener, ring) == "id: 11.10-11-10\n\n")
  }

  /// Another gateway may have read the partitions in another order.
  @Test func aStreamCanContinueAtAnyGateway() throws {
    let ring = ring([entry(1, 10), entry(0, 10), entry(0, 11), entry(1, 11)])
    let listener = Listener(StreamFilter(), partitions, at: StreamPosition(next: [12, 10, 10, 10]))
    #expect(listener.enter(ring))
    #expect(read(listener, ring) == "id: 12.11-10-10\ndata: 1@10\n\nid: 12.12-10-10\ndata: 1@11\n\n")
  }

  @Test func noStreamGetsErasedRecordsFromTheRing() {
    var ring = ring([entry(0, 10), entry(1, 10), entry(0, 11), entry(1, 11)])
    ring.remove(below: [11, 11, 0, 0])
    #expect(!Listener(StreamFilter(), partitions, at: StreamPosition(next: [10, 11, 10, 10])).enter(ring))
    let listener = Listener(StreamFilter(), partitions, at: StreamPosition(next: [11, 11, 10, 10]))
    #expect(listener.enter(ring))
    #expect(read(listener, ring) == "id: 12.11-10-10\ndata: 0@11\n\nid: 12.12-10-10\ndata: 1@11\n\n")
  }

  @Test func aStreamBehindTheRingReadsFromTheLog() throws {
    var ring = ring(capacity: 2000)
    let slow = Listener(StreamFilter(), partitions, at: try #require(ring.position))
    #expect(slow.enter(ring))
    for offset in 10..<Int64(5000) { ring.append(entry(0, offset)) }
    #expect(ring.bytes <= 2000 && ring.first > 4900 && ring.end == 4990)
    #expect(read(slow, ring) == nil)
    #expect(!slow.enter(ring))
    // Missing entries are read from the log. Then the stream continues in the ring.
    slow.leaveRing()
    while !slow.enter(ring) { #expect(slow.take(entry(0, slow.position.next[0]))) }
    let text = try #require(read(slow, ring, window: 4096))
    let expected = (10..<5000).map { "id: \($0 + 1).10-10-10\ndata: 0@\($0)\n\n" }.joined()
    #expect(text == expected)
  }

  /// A partition in which nothing happens does not make the gateway read from the log.
  @Test func quietPartitionsAreNotMissing() throws {
    let ring = ring([entry(0, 10)])
    #expect(ring.number(after: StreamPosition(next: [10, 10, 10, 10])) == 0)
    #expect(ring.number(after: StreamPosition(next: [11, 10, 10, 10])) == 1)
    #expect(ring.number(after: StreamPosition(next: [10, 9, 10, 10])) == nil)
  }

  @Test func deletedPostsAndAccountsAreNotSentAgain() throws {
    func event(_ partition: Int32, _ offset: Int64, _ user: UserID, _ action: Event.Action, escaped: Bool = false)
      -> StreamEntry
    {
      var value = Event(id: EventID(milliseconds: offset, random: (0, UInt64(offset))), user: user, action).json
      if escaped {
        let text = String(decoding: value, as: UTF8.self)
        value = Array(text.replacing("\"delete\"", with: "\"\\u0064elete\"").utf8)
      }
      let name = PartitionName(.userActions, partition)
      let record = LogRecord(offset: offset, timestamp: 0, value: value)
      return StreamEntry(record, name, Int(partition), of: 2)
    }
    let post = PostID(author: 2, id: EventID(milliseconds: 10, random: (0, 10)))
    var ring = ring([
      event(0, 10, 2, .post(text: "secret")), event(0, 11, 2, .post(text: "open")),
      event(1, 10, 3, .post(text: "gone")),
    ])
    let before = (0..<3).map { ring[$0].lines.isEmpty }
    #expect(before == [false, false, false])
    ring.append(event(0, 12, 2, .delete(post), escaped: true))
    ring.append(event(1, 11, 3, .deleteAccount))
    let listener = Listener(StreamFilter(), partitions, at: StreamPosition(next: [10, 10, 10, 10]))
    #expect(listener.enter(ring))
    let text = try #require(read(listener, ring))
    #expect(text.contains("open") && text.contains("elete\"") && text.contains("account_deleted"))
    #expect(!text.contains("secret") && !text.contains("gone") && listener.events == 3)
  }

  @Test func offsetsThatAreUsedAgainCountAsNew() throws {
    var ring = ring([entry(0, 10), entry(0, 11)])
    let listener = Listener(StreamFilter(), partitions, at: try #require(ring.position))
    #expect(listener.enter(ring))
    ring.began(0, at: 11)
    listener.moveBack(0, to: 11)
    ring.append(entry(0, 11))
    #expect(read(listener, ring) == "id: 12.10-10-10\ndata: 0@11\n\n")
  }

  @Test func homeHasFollowedUsersAndWhatConcernsTheUser() {
    var filter = StreamFilter()
    (filter.subscriber.isHome, filter.subscriber.viewer) = (true, Viewer(7))
    _ = filter.takes(entry(0, 0, user: 7, .follow, other: 8))
    func takes(_ user: UserID, _ type: EventType, _ other: UserID = 99) -> Bool {
      filter.takes(entry(0, 1, user: user, type, other: other))
    }
    #expect(takes(8, .post) && takes(8, .share, 9) && takes(9, .like, 7) && takes(9, .follow, 7) && takes(7, .like, 9))
    #expect(!takes(9, .post) && !takes(8, .like, 9) && !takes(9, .view, 7) && !takes(9, .mute, 7))
    // From the next event on, user 9 is followed. After the mute, no longer.
    #expect(takes(7, .follow, 9) && takes(9, .post))
    #expect(takes(7, .mute, 9) && !takes(9, .post))
  }

  @Test func tokensDoNotShowWhatOthersReadAndSave() {
    var filter = StreamFilter()
    (filter.subscriber.isServer, filter.subscriber.viewer) = (false, Viewer(7))
    func takes(_ user: UserID, _ type: EventType, _ other: UserID = 99) -> Bool {
      filter.takes(entry(0, 1, user: user, type, other: other))
    }
    #expect(takes(9, .post) && takes(7, .view, 9))
    #expect(!takes(9, .view, 8) && !takes(9, .mute, 8))
    // Users are notified of likes, but not of these actions.
    #expect(takes(9, .like, 7) && !takes(9, .like, 8))
    for type in [EventType.view, .click, .save, .react, .unlike, .unfollow, .mute, .unmute, .block, .unblock] {
      #expect(!takes(9, type, 7), "\(type)")
    }
  }

  @Test(arguments: [true, false]) func blocksHoldInBothDirections(isHome: Bool) {
    var filter = StreamFilter()
    (filter.subscriber.isHome, filter.subscriber.viewer) = (isHome, Viewer(7))
    filter.names.mentionKeys = ["ada"]
    func takes(_ user: UserID, _ type: EventType, _ other: UserID = 99, at stamp: Int64 = 0) -> Bool {
      filter.takes(entry(0, 1, user: user, type, other: other, name: "ada", at: stamp))
    }
    #expect(takes(7, .follow, 2) && takes(8, .post) && takes(9, .like, 7) && takes(2, .share, 8))
    #expect(takes(7, .block, 8, at: 5) && !takes(9, .block, 7, at: 5))
    // These were written before the blocks, and arrive late.
    _ = (takes(7, .unblock, 8, at: 4), takes(9, .unblock, 7, at: 4))
    #expect(!takes(8, .post) && !takes(9, .like, 7) && !takes(2, .share, 8) && !takes(2, .comment, 9))
    #expect(!takes(9, .unblock, 7, at: 6) && takes(9, .like, 7))
  }

  @Test func mentionsOfAFormerHandleEnd() {
    var filter = StreamFilter()
    (filter.subscriber.isHome, filter.subscriber.viewer) = (true, Viewer(7))
    (filter.names.mentionKeys, filter.names.mentionTexts) = (["7", "ada"], ["ada"])
    func takes(_ user: UserID, _ type: EventType, _ name: String) -> Bool {
      filter.takes(entry(0, 1, user: user, type, name: name))
    }
    #expect(takes(8, .post, "ada") && takes(7, .profile, "grace"))
    #expect(!takes(8, .post, "ada") && takes(8, .post, "grace") && takes(8, .post, "7"))
  }

  /// Line breaks in a record cannot end the event's line.
  @Test func recordsBecomeOneLine() {
    let name = PartitionName(.userActions, 1)
    let value = Array(
      "{\"id\":\"0199a3a2-7c3e-7abc-8def-0123456789ab\",\r\n\"type\":\"post\",\n\"user_id\":7,\"text\":\"a\\nb\"}".utf8)
    let record = LogRecord(offset: 5, timestamp: 0, value: value)
    func decoded(_ record: LogRecord) -> StreamEntry {
      var entry = StreamEntry(record, name, 1, of: 2)
      entry.decode()
      return entry
    }
    let lines = String(decoding: decoded(record).lines, as: UTF8.self)
    #expect(lines.hasPrefix(#"data: {"at":"user-actions-1@5","event":{"id""#) && lines.hasSuffix("\"a\\nb\"}}\n\n"))
    #expect(lines.dropLast(2).allSatisfy { !$0.isNewline })
    let rubbish = LogRecord(offset: 6, timestamp: 0, value: [0x0a])
    #expect(decoded(rubbish).lines.isEmpty && decoded(rubbish).next == 7)
  }
}
