import Machine
import WebClient

/// What a store has answered.
struct S3Reply {
  /// The beginning of the failure after status 400.
  static let badRequest = "the bucket answers 400"

  let answer: WebRequest.Answer

  /// Without its quotes, which listings write in several ways.
  var tag: String { Self.tag(answer.headers["etag"] ?? "") }

  /// Nil after a success. The store's own message is left out, because it may quote a key.
  func failure(of key: String, isConditional: Bool, isHead: Bool = false) -> ObjectFailure? {
    if (200..<300).contains(answer.status) {
      return answer.interruption.map { ObjectFailure(.unavailable, "the bucket's answer broke off: \($0)") }
    }
    let code = Self.elements("Code", in: answer.body[...]).first.map(Self.text)?.filter(\.isLetter).prefix(60) ?? ""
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
      case ("ExpiredToken", _): "; put new keys into their file"
      case ("AuthorizationHeaderMalformed", _), (_, 300..<400): "; check streamsocial.remote.region and the address"
      case (_, 401), (_, 403): "; check the keys, and their rights to get, put, delete and list objects"
      case (_, 507): "; the store is full"
      default: ""
      }
    return ObjectFailure(.unavailable, "the bucket answers \(answer.status)\(code.isEmpty ? "" : " ")\(code)\(advice)")
  }

  /// One page of a listing, and the token for the next one.
  func page() throws(ObjectFailure) -> (objects: [(key: String, tag: String)], folders: [String], next: String?) {
    func first(_ name: String, in part: ArraySlice<UInt8>) -> String? {
      Self.elements(name, in: part).first.map(Self.text)
    }
    let all = answer.body[...]
    let next = first("NextContinuationToken", in: all)
    // Anything but a whole listing would look as if objects were missing.
    guard let isTruncated = first("IsTruncated", in: all), isTruncated == "false" || next != nil else {
      throw ObjectFailure(.unavailable, "the answer is not a listing of a bucket; check streamsocial.remote.url")
    }
    let objects = Self.elements("Contents", in: all).map {
      (first("Key", in: $0) ?? "", Self.tag(first("ETag", in: $0) ?? ""))
    }
    let folders = Self.elements("CommonPrefixes", in: all).compactMap { first("Prefix", in: $0) }
    return (objects, folders, isTruncated == "false" ? nil : next)
  }

  private static func tag(_ text: String) -> String { text.filter { $0 != "\"" } }

  /// The contents of the elements with this name, which have no attributes and do not contain one another.
  private static func elements(_ name: String, in xml: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
    var found: [ArraySlice<UInt8>] = []
    var rest = xml
    while let open = rest.firstRange(of: "<\(name)>".utf8),
      let close = rest[open.upperBound...].firstRange(of: "</\(name)>".utf8)
    {
      found.append(rest[open.upperBound..<close.lowerBound])
      rest = rest[close.upperBound...]
    }
    return found
  }

  private static func text(_ content: ArraySlice<UInt8>) -> String {
    let text = String(decoding: content, as: UTF8.self)
    guard content.contains(UInt8(ascii: "&")) else { return text }
    let entities = [("&quot;", "\""), ("&#34;", "\""), ("&apos;", "'"), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")]
    return entities.reduce(text) { $0.replacing($1.0, with: $1.1) }
  }
}
