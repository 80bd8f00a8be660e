import Libc
import Machine
import Primitives
import Settings
import Synchronization
import WebClient

/// A bucket in any store that speaks S3. It reaches only the address in its settings, and reads the keys from their
/// file for each request, so they can be replaced while it runs. It repeats no request: its callers do.
package final class S3Store: ObjectStore {
  private let settings: BucketSettings
  private let connections = WebConnections()
  /// Nil until the store has passed its examination.
  private let digest = Mutex<CheckedBody.Digest?>(nil)
  private let work = Mutex<(waiting: [@Sendable () -> Void], threads: Int)>(([], 0))

  private static let mostThreads = 32
  private static let largestAnswer = 1 << 30

  package init(_ settings: BucketSettings) { self.settings = settings }

  /// Throws if the file with the keys cannot be used.
  package func checkKeys() throws(ObjectFailure) { _ = try signer() }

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
      case .put(let key, let bytes, let condition): try put(key, CheckedBody(bytes, examined()), condition)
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
    _ key: String, _ body: CheckedBody, _ condition: ObjectRequest.Condition = .always
  ) throws(ObjectFailure) -> ObjectAnswer {
    var headers = body.headers
    headers["content-type"] = "application/octet-stream"
    if case .replaces(let tag) = condition {
      headers[tag == nil ? "if-none-match" : "if-match"] = tag.map { "\"\($0)\"" } ?? "*"
    }
    let tag = try ask("PUT", key, headers: headers, body: body.parts, isConditional: condition != .always).tag
    guard !tag.isEmpty else {
      throw ObjectFailure(.unavailable, "the answer has no ETag; check streamsocial.remote.url")
    }
    return ObjectAnswer(tag: tag)
  }

  private func delete(_ key: String) throws(ObjectFailure) -> ObjectAnswer {
    do { _ = try ask("DELETE", key) } catch { if error.kind != .missing { throw error } }
    return ObjectAnswer()
  }

  private func list(_ prefix: String, areFolders: Bool) throws(ObjectFailure) -> ObjectAnswer {
    let whole = settings.prefix + prefix
    var query = ["list-type": "2", "prefix": whole]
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

  // MARK: the examination

  /// Before the first write, finds out whether the store checks conditions and checksums. Some accept and ignore them.
  private func examined() throws(ObjectFailure) -> CheckedBody.Digest {
    if let known = digest.withLock({ $0 }) { return known }
    let (key, bytes) = ("trial-\(String(UInt64.random(in: 0...UInt64.max), radix: 16))", Array("a trial".utf8))
    let safe = CheckedBody(bytes, .md5)
    _ = try put(key, safe, .replaces(nil))
    defer { _ = try? delete(key) }
    for condition in [ObjectRequest.Condition.replaces(nil), .replaces(String(repeating: "0", count: 32))] {
      do { _ = try put(key, safe, condition) } catch {
        if error.kind == .conflict { continue }
        throw error
      }
      throw ObjectFailure(
        .unavailable,
        "the store ignores If-Match or If-None-Match, so leaders could undo each other's work; use another")
    }
    var wrong = CheckedBody(bytes, .crc32c)
    wrong.parts.replace([bytes[...]], with: [ArraySlice(bytes.reversed())])
    // After any doubt MD5 is used, which all stores know.
    var isChecked = false
    do { _ = try put(key, wrong) } catch { isChecked = error.description.hasPrefix(S3Reply.badRequest) }
    isChecked = isChecked && (try? put(key, CheckedBody(bytes, .crc32c))) != nil && (try? get(key, nil))?.bytes == bytes
    digest.withLock { $0 = isChecked ? .crc32c : .md5 }
    return isChecked ? .crc32c : .md5
  }

  // MARK: one request

  private func signer() throws(ObjectFailure) -> RequestSigner {
    guard let text = SmallFile.text(of: settings.keysFile) else {
      // The setting may be a key itself, by mistake.
      throw ObjectFailure(.unavailable, "the file in \(Setting.streamsocialRemoteKeysLocation) cannot be read")
    }
    return try RequestSigner(keys: text, file: settings.keysFile)
  }

  /// - Parameter key: nil for the bucket itself.
  private func ask(
    _ method: String, _ key: String?, query values: [String: String] = [:], headers: [String: String] = [:],
    body: [ArraySlice<UInt8>] = [], expecting answerBytes: Int = 0, isConditional: Bool = false
  ) throws(ObjectFailure) -> S3Reply {
    let parts = [settings.bucket, key.map { settings.prefix + $0 }].compactMap { $0 }
    let path = "/" + RequestSigner.encoded(parts.joined(separator: "/"), keeping: "/")
    let query = RequestSigner.query(values)
    var headers = headers
    headers["host"] = settings.host
    if body.isEmpty { headers["x-amz-content-sha256"] = RequestSigner.sha256([]) }
    headers = try signer().signed(
      method, path: path, query: query, headers: headers, region: settings.region, now: Int64(time(nil)) * 1000)
    // Ten seconds, and one more for each 200 kB.
    let patience = Duration.seconds(10 + body.reduce(answerBytes) { $0 + $1.count } / 200_000)
    var request = WebRequest(url: settings.origin + path + (query.isEmpty ? "" : "?" + query), patience: patience)
    (request.method, request.bodyParts, request.headers) = (method, body, headers.map { "\($0.key): \($0.value)" })
    (request.authorities, request.answerBytesMax) = (settings.authorities, Self.largestAnswer)
    if headers["range"] != nil { request.answerBytesExpected = answerBytes }
    request.usesProxies = !["127.", "localhost", "[::1]"].contains(where: settings.host.hasPrefix)
    let reply: S3Reply
    do { reply = S3Reply(answer: try request.send(over: connections)) } catch {
      throw ObjectFailure(.unavailable, "\(settings.origin) does not answer: \(error.reason)")
    }
    guard let failure = reply.failure(of: key ?? "", isConditional: isConditional, isHead: method == "HEAD") else {
      return reply
    }
    throw key == nil
      ? ObjectFailure(.unavailable, failure.kind == .missing ? "there is no such bucket" : "\(failure)") : failure
  }
}
