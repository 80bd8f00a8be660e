import Libc
import Machine
import Settings
import Synchronization
import WebClient

/// A bucket in a store that speaks S3. It repeats no request: its callers do.
package final class S3Store: ObjectStore {
  private let settings: BucketSettings
  private let client: S3Client
  /// Nil until the store has passed its trial, which comes before the first write.
  private let knownDialect = Mutex<StoreDialect?>(nil)
  private let work = Mutex<(waiting: [@Sendable () -> Void], threads: Int)>(([], 0))

  private static let mostThreads = 32

  /// `say` gets news about the files with keys and CAs, on any thread.
  package init(_ settings: BucketSettings, say: @escaping @Sendable (String) -> Void) {
    self.settings = settings
    client = S3Client(settings, say: say)
  }

  package var keepsVersions: Bool { client.keepsVersions }

  /// Throws if no source of keys is configured. It asks none.
  package func checkKeys() throws(ObjectFailure) { _ = try client.keys.source() }

  package func send(_ request: ObjectRequest, _ done: @escaping @Sendable (Result<ObjectAnswer, ObjectFailure>) -> Void)
  {
    let needsThread = work.withLock { work in
      work.waiting.append { done(self.perform(request)) }
      guard work.threads < Self.mostThreads else { return false }
      work.threads += 1
      return true
    }
    guard needsThread, startThread({ while let next = self.takeWork() { next() } }) != 0 else { return }
    // The next request starts a thread for both.
    work.withLock { $0.threads -= 1 }
  }

  /// Nil ends the calling thread.
  private func takeWork() -> (@Sendable () -> Void)? {
    work.withLock { work in
      if work.waiting.isEmpty { work.threads -= 1 }
      return work.waiting.isEmpty ? nil : work.waiting.removeFirst()
    }
  }

  package func perform(_ request: ObjectRequest) -> Result<ObjectAnswer, ObjectFailure> {
    Result { () throws(ObjectFailure) in
      switch request {
      case .get(let key, let range): try get(key, range)
      case .head(let key): ObjectAnswer(tag: try ask("HEAD", key).tag)
      case .put(let key, let bytes, let condition): try put(key, bytes, condition)
      case .delete(let key): try delete(key)
      case .list(let prefix): try list(prefix, areFolders: false)
      case .folders(let prefix): try list(prefix, areFolders: true)
      }
    }
  }

  private func get(_ key: String, _ range: Range<Int>?) throws(ObjectFailure) -> ObjectAnswer {
    let headers = range.map { ["range": "bytes=\($0.lowerBound)-\($0.upperBound - 1)"] } ?? [:]
    let reply = try ask("GET", key, headers: headers, expecting: range?.count ?? 8 << 20)
    // A store may ignore the range.
    guard let range, reply.answer.status == 200 else { return ObjectAnswer(bytes: reply.answer.body, tag: reply.tag) }
    return ObjectAnswer(bytes: Array(reply.answer.body.dropFirst(range.lowerBound).prefix(range.count)), tag: reply.tag)
  }

  private func put(
    _ key: String, _ bytes: [UInt8], _ condition: ObjectRequest.Condition
  ) throws(ObjectFailure) -> ObjectAnswer {
    let dialect = try dialect()
    let reply = try client.put(key, CheckedBody(bytes, dialect.digest), condition, quotingTag: dialect.quotesTags)
    return ObjectAnswer(tag: try reply.writtenTag(of: key, condition))
  }

  private func delete(_ key: String) throws(ObjectFailure) -> ObjectAnswer {
    do { _ = try ask("DELETE", key) } catch { if error.kind != .missing { throw error } }
    return ObjectAnswer()
  }

  private func list(_ prefix: String, areFolders: Bool) throws(ObjectFailure) -> ObjectAnswer {
    let whole = settings.prefix + prefix
    // Other programs' keys may have characters that XML forbids.
    var query = ["list-type": "2", "prefix": whole, "encoding-type": "url"]
    if areFolders { query["delimiter"] = "/" }
    var entries: [(name: String, tag: String)] = []
    repeat {
      let page = try ask("GET", nil, query: query).page()
      let found = areFolders ? page.folders.map { (key: String($0.dropLast()), tag: "") } : page.objects
      entries += found.filter { $0.key.hasPrefix(whole) }.map { (String($0.key.dropFirst(whole.count)), $0.tag) }
      query["continuation-token"] = page.next
    } while query["continuation-token"] != nil
    return ObjectAnswer(entries: entries)
  }

  private func dialect() throws(ObjectFailure) -> StoreDialect {
    if let known = knownDialect.withLock({ $0 }) { return known }
    let found = try StoreTrial(client).run()
    knownDialect.withLock { $0 = found }
    return found
  }

  /// Throws unless the request succeeds.
  ///
  /// - Parameter key: nil for the bucket itself.
  private func ask(
    _ method: String, _ key: String?, query: [String: String] = [:], headers: [String: String] = [:],
    expecting answerBytes: Int = 0
  ) throws(ObjectFailure) -> S3Reply {
    let reply = try client.send(method, key, query: query, headers: headers, expecting: answerBytes)
    guard let failure = reply.failure(of: key ?? "", isConditional: false, isHead: method == "HEAD") else {
      return reply
    }
    throw key == nil && failure.isLasting ? ObjectFailure(refusal: "there is no such bucket") : failure
  }
}
