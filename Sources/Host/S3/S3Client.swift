import Libc
import Machine
import Settings
import Synchronization
import WebClient

/// Signs single requests, and sends them to the bucket. Each call blocks, and any thread may make one.
final class S3Client: Sendable {
  let keys: KeyRing
  private let settings: BucketSettings
  private let connections: WebConnections
  private let hasSeenVersion = Atomic(false)
  private let hasCheckedVersion = Atomic(false)

  private static let largestAnswer = 1 << 30

  /// It stays true, because old versions outlast the bucket's setting.
  var keepsVersions: Bool { hasSeenVersion.load(ordering: .relaxed) }

  init(_ settings: BucketSettings, say: @escaping @Sendable (String) -> Void) {
    self.settings = settings
    keys = KeyRing(settings, say: say)
    connections = WebConnections(sharingAuthorities: say)
  }

  static func isLoopback(_ url: String) -> Bool {
    let host = url.split(separator: "/").dropFirst().first ?? ""
    return ["127.", "localhost", "[::1]"].contains { host.hasPrefix($0) }
  }

  /// Throws only if there is no answer.
  func put(
    _ key: String, _ body: CheckedBody, _ condition: ObjectRequest.Condition, quotingTag: Bool
  ) throws(ObjectFailure) -> S3Reply {
    var headers = body.headers
    headers["content-type"] = "application/octet-stream"
    headers["x-amz-server-side-encryption"] = settings.encryption
    headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings.kmsKeyID
    switch condition {
    case .always: break
    case .replaces(nil): headers["if-none-match"] = "*"
    case .replaces(let tag?): headers["if-match"] = quotingTag ? "\"\(tag)\"" : tag
    }
    let reply = try send("PUT", key, headers: headers, body: body.parts)
    // Only a read confirms that the bucket has versioning.
    if reply.hasVersion, !hasCheckedVersion.load(ordering: .relaxed), (try? send("HEAD", key))?.answer.status == 200 {
      hasCheckedVersion.store(true, ordering: .relaxed)
    }
    return reply
  }

  /// Throws only if there is no answer.
  ///
  /// - Parameter key: nil for the bucket itself.
  func send(
    _ method: String, _ key: String?, query values: [String: String] = [:], headers: [String: String] = [:],
    body: [ArraySlice<UInt8>] = [], expecting answerBytes: Int = 0
  ) throws(ObjectFailure) -> S3Reply {
    let parts = [settings.bucket, key.map { settings.prefix + $0 }].compactMap { $0 }
    let path = "/" + RequestSigner.encoded(parts.joined(separator: "/"), keeping: "/")
    let query = RequestSigner.query(values)
    var headers = headers
    headers["host"] = settings.host
    if body.isEmpty { headers["x-amz-content-sha256"] = RequestSigner.sha256([]) }
    headers = try RequestSigner(keys: keys.keys()).signed(
      method, path: path, query: query, headers: headers, region: settings.region, now: Int64(time(nil)) * 1000)

    // Ten seconds, and one more for each 200 kB.
    let timeout = Duration.seconds(10 + body.reduce(answerBytes) { $0 + $1.count } / 200_000)
    var request = WebRequest(url: settings.origin + path + (query.isEmpty ? "" : "?" + query), patience: timeout)
    request.method = method
    request.headers = headers.map { "\($0.key): \($0.value)" }
    request.bodyParts = body
    request.authorities = settings.authorities
    request.answerBytesMax = Self.largestAnswer
    if headers["range"] != nil { request.answerBytesExpected = answerBytes }
    request.usesProxies = !Self.isLoopback(settings.origin)

    let reply: S3Reply
    do { reply = S3Reply(answer: try request.send(over: connections)) } catch {
      throw ObjectFailure(.unavailable, "\(settings.origin) does not answer: \(error.reason)")
    }
    if reply.hasVersion, method == "GET" || method == "HEAD" { hasSeenVersion.store(true, ordering: .relaxed) }
    if reply.refusesKeys { keys.noteRefusal() }
    return reply
  }
}
