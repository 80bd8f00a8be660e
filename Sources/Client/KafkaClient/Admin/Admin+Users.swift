import Primitives
import Security
import Settings
import Wire

/// A user with a password that the cluster knows (SCRAM).
public struct UserListing: Sendable, Equatable {
  public var name: String
  public var mechanisms: [ScramMechanism]
}

extension Admin {
  /// Users with SCRAM credentials, by name.
  public func users(timeout: Duration = .seconds(30)) async throws(BrokerError) -> [UserListing] {
    var request = DescribeUserScramCredentialsRequest()
    request.users = nil
    let response = try await broker.send(request, timeout: timeout)
    try BrokerError.check(response.errorCode, response.errorMessage)
    return response.results.map { result in
      UserListing(
        name: result.user, mechanisms: result.credentialInfos.compactMap { ScramMechanism(rawValue: $0.mechanism) })
    }.sorted { $0.name < $1.name }
  }

  /// Sets a user's password. The password does not leave this process: the cluster gets only what it needs to check it.
  ///
  /// There is a request for each mechanism, because Kafka accepts one change of a user in a request.
  ///
  /// - Parameter iterations: 4096 to 16384.
  public func setPassword(
    _ password: String, of user: String, _ mechanisms: [ScramMechanism] = ScramMechanism.allCases,
    iterations: Int = ScramMechanism.usualIterations, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    // Brokers reject other numbers, too, but calculating the key first could take minutes.
    let allowed = ScramMechanism.iterations
    guard allowed.contains(iterations) else {
      throw .refused(code: .unacceptableCredential, message: "the number of iterations must be in \(allowed)")
    }
    var random = SystemRandomNumberGenerator()
    for mechanism in mechanisms {
      var upsertion = AlterUserScramCredentialsRequest.ScramCredentialUpsertion()
      upsertion.name = user
      upsertion.mechanism = mechanism.rawValue
      upsertion.iterations = Int32(clamping: iterations)
      upsertion.salt = ScramMechanism.salt(using: &random)
      upsertion.saltedPassword = mechanism.hash.key(
        password: Array(password.utf8), salt: upsertion.salt, iterations: iterations)
      var request = AlterUserScramCredentialsRequest()
      request.upsertions = [upsertion]
      try await alter(request, timeout)
    }
  }

  /// The users in the files of the live brokers, once for each file. A broker that does not answer is left out, and so
  /// are all if this client may not describe the cluster.
  package func fileUsers(timeout: Duration) async throws(BrokerError) -> [FileUser] {
    let request = DescribeUserScramCredentialsRequest.forFileUsers
    var users = try await broker.send(request, timeout: timeout).fileUsers
    for other in try await broker.clusterState(ofTopics: [], timeout: timeout).brokers
    where other.address != broker.address {
      users += (try? await broker.connect(to: other.address).send(request, timeout: .seconds(5)).fileUsers) ?? []
    }
    return users
  }

  /// Deletes a user's password, for all mechanisms. On our brokers, this also revokes the user's password in their files.
  public func deleteUser(_ user: String, timeout: Duration = .seconds(30)) async throws(BrokerError) {
    let known = try await users(timeout: timeout).first { $0.name == user }
    if try await fileUsers(timeout: timeout).contains(where: { $0.name == user && !$0.isRevoked && !$0.isNode }) {
      let request = IncrementalAlterConfigsRequest(type: 4, name: "", [UserSettings.revocation(of: user)])
      let response = try await broker.send(request, timeout: timeout)
      for result in response.responses { try BrokerError.check(result.errorCode, result.errorMessage) }
    } else if known == nil {
      throw .refused(code: .resourceNotFound, message: "there is no user \(user)")
    }
    for mechanism in known?.mechanisms ?? [] {
      var deletion = AlterUserScramCredentialsRequest.ScramCredentialDeletion()
      deletion.name = user
      deletion.mechanism = mechanism.rawValue
      var request = AlterUserScramCredentialsRequest()
      request.deletions = [deletion]
      try await alter(request, timeout)
    }
  }

  private func alter(_ request: AlterUserScramCredentialsRequest, _ timeout: Duration) async throws(BrokerError) {
    let response = try await broker.send(request, timeout: timeout)
    for result in response.results { try BrokerError.check(result.errorCode, result.errorMessage) }
  }
}
