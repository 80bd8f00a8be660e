import Machine
import Testing

@testable import S3

/// - Parameter file: the content of the file in the settings. In variables, too, a file's name is its content.
func source(file: String? = nil, _ variables: [String: String] = [:]) throws -> KeySource {
  try KeySource.configured(file: file.map { _ in "keys" }, variables: KeyProfile { variables[$0] }) { file ?? $0 }
}

@Suite struct KeySourceTests {
  private let fixed = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret\n", "AWS_SESSION_TOKEN": ""]

  @Test func variablesCountOnlyWithoutAFile() throws {
    #expect(try source(fixed) == .fixed(AccessKeys(id: "id", secret: "secret")))
    #expect(try source(file: "credential_process=get", fixed) == .process(CredentialProcess(command: "get")))
    #expect(throws: ObjectFailure.self) { try source(file: "", fixed) }
  }

  @Test func aVariableChoosesTheProfile() throws {
    let file = "[default]\ncredential_process = no\n[profile backup]\ncredential_process = get 'a b' --c=d\n"
    let found = try source(["AWS_CONFIG_FILE": file, "AWS_PROFILE": "backup"])
    #expect(found == .process(CredentialProcess(command: "get 'a b' --c=d")))
  }

  @Test(arguments: ["source_profile=default", "credential_source=Environment"])
  func aProfilesRoleIsNeverIgnored(_ origin: String) {
    let keys = "aws_access_key_id=id\naws_secret_access_key=secret\n"
    let role = "role_arn=backup\n\(origin)\n"
    let failures = [
      #expect(throws: ObjectFailure.self) { try source(file: keys + role) },
      #expect(throws: ObjectFailure.self) {
        try source(["AWS_SHARED_CREDENTIALS_FILE": keys, "AWS_CONFIG_FILE": role])
      },
    ]
    for failure in failures { #expect(failure?.description.contains("role_arn") == true) }
  }

  @Test(arguments: [
    ("HOME", "streamsocial.remote.keys.location"), ("AWS_ACCESS_KEY_ID", "aws_secret_access_key"),
    ("AWS_PROFILE", "AWS_CONFIG_FILE"), ("AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ENDPOINT_URL_STS"),
    ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"),
  ])
  func noSourceHasADefault(_ given: String, _ missing: String) {
    let failure = #expect(throws: ObjectFailure.self) { try source([given: "/x"]) }
    #expect(failure?.description.contains(missing) == true)
  }

  @Test(arguments: ["2013-05-24T00:00:00Z", "2013-05-24T00:00:00.123456+00:00", "2013-05-23T20:30:00-03:30"])
  func anEndMayHaveAnyZone(_ end: String) throws {
    #expect(try AccessKeys(from: "test") { $0 == "Expiration" ? end : "x" }.expiresAt == 1_369_353_600)
  }

  @Test(arguments: [("echo hunter2; exit 3", "code 3"), ("echo hunter2", "no valid"), ("yes hunter2", "too much")])
  func aFailedProcessIsNotQuoted(_ command: String, _ reason: String) {
    let failure = #expect(throws: ObjectFailure.self) { try CredentialProcess(command: command).fetch() }
    #expect(failure?.description.contains(reason) == true)
    #expect(failure?.description.contains("hunter2") == false)
  }

  @Test func aHangingProcessIsEnded() {
    let process = CredentialProcess(command: "tail -f /dev/null", timeout: .milliseconds(50))
    let failure = #expect(throws: ObjectFailure.self) { try process.fetch() }
    #expect(failure?.description.contains("does not end") == true)
  }
}

@Suite struct KeyLeaseTests {
  private let keys = AccessKeys(id: "id", secret: "secret", expiresAt: 1000)

  @Test func keysAreRenewedHalfwayAndOutlastTheirSource() {
    var lease = KeyLease()
    lease.note(.success(keys), at: 0)
    #expect(!lease.isDue(at: 499) && lease.isDue(at: 500))
    let away = ObjectFailure(.unavailable, "away")
    lease.note(.failure(away), at: 500)
    #expect(!lease.isDue(at: 501) && lease.isDue(at: 502))
    #expect(lease.usable(at: 999) == .success(keys))
    #expect(lease.usable(at: 1000) == .failure(away))
  }

  @Test func refusedKeysAreRenewedAfterAPause() {
    var lease = KeyLease()
    lease.note(.success(keys), at: 0)
    lease.noteRefusal()
    #expect(!lease.isDue(at: 1) && lease.isDue(at: 2))
  }
}
