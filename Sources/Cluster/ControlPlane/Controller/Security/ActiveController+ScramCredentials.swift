import Primitives
import Security
import Wire

extension ActiveController {
  /// AlterUserScramCredentials (KIP-554). As in Kafka, a request may change a user only once, even if the changes are
  /// for different mechanisms. The stored credential does not reveal the password.
  mutating func alterScramCredentials(
    _ request: AlterUserScramCredentialsRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AlterUserScramCredentialsResponse {
    var records: [String: MetadataRecord] = [:]
    var refusals: [String: Refusal] = [:]
    /// Notes a user's change, unless an earlier one in this request was rejected.
    func note(_ user: String, _ mechanism: Int8, _ make: (ScramMechanism) throws(Refusal) -> MetadataRecord) {
      guard refusals[user] == nil else { return }
      do throws(Refusal) {
        guard records[user] == nil else {
          throw Refusal(
            code: .duplicateResource, message: "A user credential cannot be altered twice in the same request")
        }
        if user.isEmpty { throw Refusal(code: .unacceptableCredential, message: "Username must not be empty") }
        if user.utf8.count > Int(Int16.max) {
          throw Refusal(code: .unacceptableCredential, message: "Username has more than \(Int16.max) bytes")
        }
        guard let known = ScramMechanism(rawValue: mechanism) else {
          throw Refusal(code: .unsupportedSaslMechanism, message: "Unknown SCRAM mechanism")
        }
        records[user] = try make(known)
      } catch { refusals[user] = error }
    }
    for deletion in request.deletions {
      note(deletion.name, deletion.mechanism) { mechanism throws(Refusal) in
        guard image.security.credentials[mechanism]?[deletion.name] != nil else {
          throw Refusal(
            code: .resourceNotFound, message: "Attempt to delete a user credential that does not exist")
        }
        var record = RemoveUserScramCredentialRecord()
        record.name = deletion.name
        record.mechanism = mechanism.rawValue
        return .removeUserScramCredential(record)
      }
    }
    for upsertion in request.upsertions {
      note(upsertion.name, upsertion.mechanism) { mechanism throws(Refusal) in
        let iterations = Int(upsertion.iterations)
        if iterations < ScramMechanism.iterations.lowerBound {
          throw Refusal(code: .unacceptableCredential, message: "Too few iterations")
        }
        if iterations > ScramMechanism.iterations.upperBound {
          throw Refusal(code: .unacceptableCredential, message: "Too many iterations")
        }
        guard (1...Self.maxSaltBytes).contains(upsertion.salt.count) else {
          throw Refusal(
            code: .unacceptableCredential, message: "The salt must have between 1 and \(Self.maxSaltBytes) bytes")
        }
        let credential = ScramCredential(
          mechanism, saltedPassword: upsertion.saltedPassword, salt: upsertion.salt, iterations: iterations)
        return .userScramCredential(UserScramCredentialRecord(credential, of: upsertion.name, mechanism))
      }
    }
    var response = AlterUserScramCredentialsResponse()
    var accepted: [MetadataRecord] = []
    for user in request.users {
      if refusals[user] == nil, let change = records[user] {
        if let refusal = refusal(of: [change]) {
          refusals[user] = refusal
        } else {
          accepted.append(change)
        }
      }
      var result = AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult()
      result.user = user
      result.errorCode = refusals[user]?.code.rawValue ?? 0
      result.errorMessage = refusals[user]?.message
      response.results.append(result)
    }
    append(accepted, at: now, into: &effects)
    return response
  }

  /// Clients use 20 to 30. Every client that begins to log in as this user gets the salt.
  private static let maxSaltBytes = 1024
}

extension AlterUserScramCredentialsRequest: ControllerRequest {
  /// A new credential counts more, because its keys must be computed.
  public var itemCount: Int { deletions.count + 4 * upsertions.count }

  /// The names of all users in the request, each once.
  fileprivate var users: [String] {
    var seen: Set<String> = []
    return (deletions.map(\.name) + upsertions.map(\.name)).filter { seen.insert($0).inserted }
  }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AlterUserScramCredentialsResponse {
    controller.alterScramCredentials(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> AlterUserScramCredentialsResponse {
    var response = AlterUserScramCredentialsResponse()
    response.results = users.map { user in
      var result = AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult()
      result.user = user
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}
