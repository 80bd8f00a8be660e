import Machine
import WebClient

/// What a store has answered.
struct S3Reply {
  let answer: WebRequest.Answer

  /// Without its quotes, which listings write in several ways.
  var tag: String { Self.tag(answer.headers["etag"] ?? "") }

  /// The name of the error, such as `NoSuchKey`. Empty if there is none.
  var code: String { String((text(of: "Code") ?? "").filter(\.isLetter).prefix(60)) }

  /// Whether the same request may succeed later.
  var isBusy: Bool {
    let passing = ["RequestTimeout", "SlowDown", "Throttling", "IDPCommunicationError", "ExpiredToken", "BadDigest"]
    if answer.status >= 500 { return answer.status != 501 }
    // A proxy may answer 404 while the store is away.
    return [408, 409, 429].contains(answer.status) || passing.contains(code) || answer.status == 404 && code.isEmpty
  }

  /// S3 answers 400 to a token that has ended, and names no error after HEAD.
  var refusesKeys: Bool {
    [401, 403].contains(answer.status) || answer.status == 400 && (code.isEmpty || code.contains("Token"))
  }

  /// Whether it has a version id. After PUT, Cloudflare R2 sends one although it keeps no versions.
  var hasVersion: Bool { !["", "null"].contains(answer.headers["x-amz-version-id"] ?? "") }

  /// The storage class of an object that cannot be read until somebody brings it back.
  private var archive: String? {
    if answer.headers["x-amz-restore"]?.contains("ongoing-request=\"false\"") == true { return nil }
    let archives = ["GLACIER", "DEEP_ARCHIVE"]
    return answer.headers["x-amz-archive-status"] ?? archives.first { $0 == answer.headers["x-amz-storage-class"] }
  }

  /// The content of the first element with this name.
  func text(of element: String) -> String? { XMLTree(parsing: answer.body)?.first(element)?.text }

  func unavailability(of service: String, advice: String) -> ObjectFailure {
    let text = "\(service) answers \(answer.status)\(code.isEmpty ? "" : " ")\(code)\(advice)"
    return isBusy ? ObjectFailure(.unavailable, text) : ObjectFailure(refusal: text)
  }

  private static func archived(_ key: String, in storageClass: String?) -> ObjectFailure {
    let name = storageClass.map { " in the storage class \($0.filter { $0.isLetter || $0 == "_" }.prefix(40))" } ?? ""
    return ObjectFailure(
      refusal: "an object is archived\(name); restore it in the object store, and remove the lifecycle rule: \(key)")
  }

  /// Nil after a success. The store's own message is left out, because it may quote a key.
  func failure(of key: String, isConditional: Bool, isHead: Bool = false) -> ObjectFailure? {
    if (200..<300).contains(answer.status) {
      if isHead, let archive { return Self.archived(key, in: archive) }
      return answer.interruption.map { ObjectFailure(.unavailable, "the bucket's answer broke off: \($0)") }
    }
    if code == "InvalidObjectState" { return Self.archived(key, in: text(of: "StorageClass")) }
    // A proxy may answer 404 while the store is away. The answer to HEAD has no body that would tell.
    let isMissing = answer.status == 404 && (isHead || code == "NoSuchKey")
    // S3 answers 409 if another conditional write is under way, and 404 if the object was deleted.
    if isConditional, isMissing || answer.status == 409 || answer.status == 412 {
      return ObjectFailure(.conflict, "somebody else has changed \(key)")
    }
    if isMissing { return ObjectFailure(.missing, "the object \(key) is missing") }
    if answer.status == 416 { return ObjectFailure(.damaged, "the object \(key) is shorter than it was") }
    let advice =
      switch (code, answer.status) {
      case ("NoSuchBucket", _): "; create the bucket, or correct streamsocial.remote.url"
      case ("RequestTimeTooSkewed", _): "; correct this machine's clock"
      case ("ExpiredToken", _): "; renew the keys"
      case ("AuthorizationHeaderMalformed", _), (_, 300..<400): "; check streamsocial.remote.region and the address"
      case (_, 401), (_, 403): "; check the credentials, and their permissions to get, put, delete and list objects"
      case (_, 501): "; see docs/reference/stores.md for what an object store must support"
      case (_, 507): "; the object store is full"
      default: ""
      }
    return unavailability(of: "the bucket", advice: advice)
  }

  /// The new tag after a write.
  func writtenTag(of key: String, _ condition: ObjectRequest.Condition) throws(ObjectFailure) -> String {
    if let failure = failure(of: key, isConditional: condition != .always) { throw failure }
    guard !tag.isEmpty else { throw ObjectFailure(refusal: "the answer has no ETag; check streamsocial.remote.url") }
    return tag
  }

  /// One page of a listing, and the token for the next one.
  func page() throws(ObjectFailure) -> (objects: [(key: String, tag: String)], folders: [String], next: String?) {
    let listing = XMLTree(parsing: answer.body)
    let next = listing?.first("NextContinuationToken")?.text ?? ""
    // Anything but a whole listing would look as if objects were missing.
    guard let listing, let isTruncated = listing.first("IsTruncated")?.text, isTruncated == "false" || !next.isEmpty
    else {
      throw ObjectFailure(refusal: "the answer is not a listing of a bucket; check streamsocial.remote.url")
    }
    // A store may ignore the request to encode the keys.
    let isEncoded = listing.first("EncodingType")?.text == "url"
    func key(_ element: XMLTree?) throws(ObjectFailure) -> String {
      let text = element?.text ?? ""
      guard let key = isEncoded ? WebText.decoded(formValue: text) : text else {
        throw ObjectFailure(.unavailable, "libcurl cannot decode a key of the listing")
      }
      return key
    }
    var objects: [(key: String, tag: String)] = []
    for row in listing.all("Contents") {
      objects.append((try key(row.first("Key")), Self.tag(row.first("ETag")?.text ?? "")))
    }
    var folders: [String] = []
    for row in listing.all("CommonPrefixes").flatMap({ $0.all("Prefix") }) { folders.append(try key(row)) }
    return (objects, folders, isTruncated == "false" ? nil : next)
  }

  private static func tag(_ text: String) -> String { text.filter { $0 != "\"" } }
}
