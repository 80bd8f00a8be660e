import Libc
import Machine

/// How a store wants its writes.
struct StoreDialect {
  /// HTTP demands quotes in If-Match, but with some versions of Ceph such a condition never holds.
  var quotesTags: Bool
  var digest: CheckedBody.Digest
}

/// Finds a store's dialect with an object of its own, and refuses a store whose conditions do not work. Some stores
/// accept conditions and checksums, and ignore them.
struct StoreTrial {
  private let client: S3Client
  private let key = "trial-" + String(UInt64.random(in: 0...UInt64.max), radix: 16)

  init(_ client: S3Client) { self.client = client }

  func run() throws(ObjectFailure) -> StoreDialect {
    guard let first = try write("first", replacing: nil) else { throw Self.unfit("refuses If-None-Match") }
    defer { _ = try? client.send("DELETE", key) }
    guard try write("again", replacing: nil) == nil else { throw Self.unfit("ignores If-None-Match") }
    for quotesTags in [true, false] {
      guard try write("second", replacing: first, quotingTag: quotesTags) != nil else { continue }
      guard try write("late", replacing: first, quotingTag: quotesTags) == nil else {
        throw Self.unfit("ignores If-Match")
      }
      // After any doubt MD5 is used, which all stores know.
      return StoreDialect(quotesTags: quotesTags, digest: (try? checksCRC()) == true ? .crc32c : .md5)
    }
    throw Self.unfit("refuses If-Match with the right tag")
  }

  private func checksCRC() throws(ObjectFailure) -> Bool {
    let bytes = Array("a trial".utf8)
    let sound = CheckedBody(bytes, .crc32c)
    var wrong = sound
    wrong.parts.replace([bytes[...]], with: [ArraySlice(bytes.reversed())])
    guard try put(wrong).answer.status == 400, try put(sound).answer.status == 200 else { return false }
    return try client.send("GET", key).answer.body == bytes
  }

  /// Returns the new tag, or nil if the store says that the condition does not hold.
  private func write(_ text: String, replacing tag: String?, quotingTag: Bool = true) throws(ObjectFailure) -> String? {
    let reply = try put(CheckedBody(Array(text.utf8), .md5), .replaces(tag), quotingTag: quotingTag)
    if reply.failure(of: key, isConditional: true)?.kind == .conflict { return nil }
    return try reply.writtenTag(of: key, .replaces(tag))
  }

  private func put(
    _ body: CheckedBody, _ condition: ObjectRequest.Condition = .always, quotingTag: Bool = true
  ) throws(ObjectFailure) -> S3Reply {
    let reply = try client.put(key, body, condition, quotingTag: quotingTag)
    guard reply.answer.status == 429 else { return reply }
    // Some stores allow one write a second to each key. A new trial would fail at the same step.
    sleep(1)
    return try client.put(key, body, condition, quotingTag: quotingTag)
  }

  private static func unfit(_ fault: String) -> ObjectFailure {
    ObjectFailure(
      refusal: "the object store \(fault), which keeps leaders from undoing each other's work; use another one from "
        + "docs/reference/stores.md")
  }
}
