import Machine
import Settings
import Testing

@testable import S3
@testable import WebClient

/// The keys, the time and the signatures are the examples in S3's documentation of Signature Version 4.
@Suite struct SigningTests {
  private let signer = RequestSigner(
    keys: AccessKeys(id: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"))

  private func signed(
    _ signer: RequestSigner, path: String, query: [String: String] = [:], headers: [String: String] = [:]
  ) -> [String: String] {
    let usual = ["host": "examplebucket.s3.amazonaws.com", "x-amz-content-sha256": RequestSigner.sha256([])]
    return signer.signed(
      "GET", path: path, query: RequestSigner.query(query), headers: headers.merging(usual) { own, _ in own },
      region: "us-east-1", now: 1_369_353_600_000)
  }

  @Test func signaturesAreThoseOfTheDocumentation() {
    #expect(
      signed(signer, path: "/test.txt", headers: ["range": "bytes=0-9"])["authorization"]
        == "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
        + "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
        + "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41")
    let listing = signed(signer, path: "/", query: ["prefix": "J", "max-keys": "2"])["authorization"] ?? ""
    #expect(listing.hasSuffix("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"))
    #expect(RequestSigner.query(["token": "a+b/c=", "prefix": "x y~"]) == "prefix=x%20y~&token=a%2Bb%2Fc%3D")
  }

  @Test(arguments: [
    "[other]\naws_access_key_id = no\n[default]\r\naws_access_key_id = id\r\naws_secret_access_key = a/b=\r\naws_session_token=t",
    "export AWS_ACCESS_KEY_ID=\"id\" # ours\nAWS_SECRET_ACCESS_KEY='a/b='\nAWS_SESSION_TOKEN=t\n",
    #"{"Version": 1, "AccessKeyId": "id", "SecretAccessKey": "a/b=", "SessionToken": "t"}"#,
    #"credential_process = echo '{"AccessKeyId": "id", "SecretAccessKey": "a/b=", "SessionToken": "t"}'"#,
  ])
  func temporaryKeysAreReadAndSigned(_ file: String) throws {
    let signer = try RequestSigner(keys: source(file: file).fetch(trusting: nil))
    #expect(signer.keys.id == "id" && signer.keys.secret == "a/b=")
    let headers = signed(signer, path: "/")
    #expect(headers["x-amz-security-token"] == "t")
    #expect(headers["authorization"]?.contains("x-amz-date;x-amz-security-token,") == true)
  }

  @Test func aWrongFileIsNotQuoted() {
    let failure = #expect(throws: ObjectFailure.self) { try source(file: "id:hunter2") }
    #expect(failure?.description.contains("hunter2") == false)
  }
}

@Suite struct ReplyTests {
  private func reply(_ status: Int, _ body: String) -> S3Reply {
    S3Reply(answer: WebRequest.Answer(status: status, body: Array(body.utf8)))
  }

  @Test func onlyAMissingObjectCountsAsMissing() {
    let cases: [(Int, String, isConditional: Bool, ObjectFailure.Kind)] = [
      (404, "NoSuchKey", false, .missing), (404, "NoSuchBucket", false, .unavailable),
      (403, "InvalidAccessKeyId", false, .unavailable), (503, "SlowDown", true, .unavailable),
      (409, "ConditionalRequestConflict", true, .conflict), (412, "PreconditionFailed", true, .conflict),
      (404, "NoSuchKey", true, .conflict), (416, "InvalidRange", false, .damaged), (301, "", false, .unavailable),
      (404, "", false, .unavailable),
    ]
    for (status, code, isConditional, kind) in cases {
      let answer = reply(status, "<Error><Code>\(code)</Code><AWSAccessKeyId>hunter2</AWSAccessKeyId></Error>")
      let failure = answer.failure(of: "key", isConditional: isConditional)
      #expect(failure?.kind == kind && failure?.description.contains("hunter2") == false, "\(status) \(code)")
    }
  }

  @Test func onlyABusyStoreIsWorthWaitingFor() {
    func isRefusal(_ status: Int, _ code: String) -> Bool? {
      reply(status, "<Code>\(code)</Code>").failure(of: "key", isConditional: false)?.isRefusal
    }
    for (status, code) in [(503, "SlowDown"), (429, ""), (400, "RequestTimeout"), (404, "")] {
      #expect(isRefusal(status, code) == false, "\(status)")
    }
    for (status, code) in [(403, "AccessDenied"), (404, "NoSuchBucket"), (301, ""), (501, "NotImplemented")] {
      #expect(isRefusal(status, code) == true, "\(status)")
    }
  }

  @Test func anArchivedObjectIsNeitherThereNorLost() {
    func head(_ headers: [String: String]) -> ObjectFailure? {
      S3Reply(answer: .init(status: 200, headers: headers)).failure(of: "key", isConditional: false, isHead: true)
    }
    let read = reply(403, "<Error><Code>InvalidObjectState</Code><StorageClass>DEEP_ARCHIVE</StorageClass></Error>")
    for failure in [
      head(["x-amz-storage-class": "DEEP_ARCHIVE"]), head(["x-amz-archive-status": "DEEP_ARCHIVE_ACCESS"]),
      read.failure(of: "key", isConditional: false),
    ] {
      #expect(failure?.isLasting == false)
      #expect(failure?.description.contains("storage class DEEP_ARCHIVE") == true)
    }
    #expect(head(["x-amz-storage-class": "GLACIER_IR"]) == nil)
    #expect(head(["x-amz-storage-class": "GLACIER", "x-amz-restore": #"ongoing-request="false""#]) == nil)
  }

  @Test func aListingIsReadWholeOrNotAtAll() throws {
    let listing = """
      <?xml version="1.0"?><s3:ListBucketResult xmlns:s3="s3"><s3:IsTruncated>false</s3:IsTruncated>
      <!-- <Contents><Key>comment</Key></Contents> -->
      <Contents xmlns="s3"><Key>a&#x2F;<![CDATA[<b>]]></Key><ETag>&#x22;1&#x22;</ETag></Contents></s3:ListBucketResult>
      """
    let objects = try reply(200, listing).page().objects
    #expect(objects.map(\.key) == ["a/<b>"] && objects.map(\.tag) == ["1"])
    for length in 0..<listing.count {
      #expect(throws: ObjectFailure.self) { try reply(200, String(listing.prefix(length))).page() }
    }
    let deep = String(repeating: "<a>", count: 100_000) + String(repeating: "</a>", count: 100_000)
    for hostile in [deep, "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"] {
      #expect(reply(200, hostile).text(of: "a") == nil)
    }
  }

  @Test(arguments: [true, false]) func keysAreDecodedIfTheListingSaysSo(isEncoded: Bool) throws {
    let listing = """
      <ListBucketResult>\(isEncoded ? "<EncodingType>url</EncodingType>" : "")<IsTruncated>false</IsTruncated>
      <Contents><Key>a%01+%2B%C3%A9</Key></Contents><CommonPrefixes><Prefix>b%2F</Prefix></CommonPrefixes>
      </ListBucketResult>
      """
    let page = try reply(200, listing).page()
    #expect(page.objects.map(\.key) + page.folders == (isEncoded ? ["a\u{1} +é", "b/"] : ["a%01+%2B%C3%A9", "b%2F"]))
  }

  @Test func aListingNamesItsNextPage() throws {
    func listing(_ content: String) -> S3Reply { reply(200, "<ListBucketResult>\(content)</ListBucketResult>") }
    let objects = "<Contents><Key>a&amp;b</Key><ETag>&quot;1&quot;</ETag></Contents>"
    let token = "<NextContinuationToken>n=</NextContinuationToken>"
    let page = try listing("<IsTruncated>true</IsTruncated>" + objects + token).page()
    #expect(page.objects.map(\.key) == ["a&b"] && page.objects.map(\.tag) == ["1"] && page.next == "n=")
    #expect(try listing("<IsTruncated>false</IsTruncated>" + token).page().next == nil)
    for other in ["<html>Welcome</html>", "<IsTruncated>true</IsTruncated>" + objects] {
      #expect(throws: ObjectFailure.self) { try listing(other).page() }
    }
  }
}

@Suite struct AddressTests {
  private func settings(_ url: String) throws -> BucketSettings {
    try BucketSettings(
      SettingSources(file: ["streamsocial.remote.url": url, "streamsocial.remote.keys.location": "k"]))
  }

  @Test func bothStylesAreUnderstood() throws {
    let path = try settings("https://s3.eu-west-1.amazonaws.com/logs/one/")
    #expect(path.bucket == "logs" && path.prefix == "one/" && path.region == "eu-west-1")
    let host = try settings("https://logs.s3.eu-west-1.amazonaws.com:443/one")
    #expect(host.bucket == nil && host.prefix == "one/" && host.host == "logs.s3.eu-west-1.amazonaws.com")
    #expect(try settings("http://127.0.0.1:8333/logs").region == "us-east-1")
  }

  @Test(
    arguments: [
      ("s3-eu-west-1.amazonaws.com/logs", "eu-west-1", "logs"), ("logs.s3-eu-west-1.amazonaws.com", "eu-west-1", nil),
      ("logs.s3.dualstack.us-gov-west-1.amazonaws.com", "us-gov-west-1", nil),
      ("a-b-1.s3.amazonaws.com", "us-east-1", nil),
      ("logs.s3.cn-north-1.amazonaws.com.cn", "cn-north-1", nil),
      ("bucket.vpce-1a-2b.s3.eu-west-1.vpce.amazonaws.com/logs", "eu-west-1", "logs"),
    ] as [(String, String, String?)])
  func addressesOfAWSNameTheirRegion(_ address: String, _ region: String, _ bucket: String?) throws {
    let found = try settings("https://" + address)
    #expect(found.region == region && found.bucket == bucket)
  }

  @Test(arguments: ["", "s3://logs", "http://store", "http://id:hunter2@store/logs", "http://store/logs?key=hunter2"])
  func aWrongAddressIsRefusedAndNotQuoted(_ url: String) {
    let problem = #expect(throws: BucketSettings.Problem.self) { try settings(url) }
    #expect(problem?.description.contains("hunter2") == false)
  }
}
