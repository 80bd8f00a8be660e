import Mirroring
import Primitives
import Security
import Wire

/// DescribeUserScramCredentials, version 0 (KIP-554): which users have a password, for which mechanisms, and with how
/// many iterations. Salts and keys are never sent.
enum CredentialsHandler {
  static func describeScramCredentials(_ context: RequestContext, _ request: DescribeUserScramCredentialsRequest) {
    if request.wantsFileUsers { return describeFileUsers(context) }
    // There may be hundreds of thousands of users, so another thread creates the response.
    context.reply(of: context.image.security.credentials) { credentials in
      var named = (request.users ?? []).map(\.name)
      if named.isEmpty { named = Set(credentials.values.flatMap(\.keys)).sorted() }
      var counts: [String: Int] = [:]
      for name in named { counts[name, default: 0] += 1 }
      var response = DescribeUserScramCredentialsResponse()
      response.errorMessage = nil
      for name in named {
        guard let count = counts.removeValue(forKey: name) else { continue }
        var result = DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult()
        result.user = name
        result.errorMessage = nil
        result.credentialInfos = ScramMechanism.allCases.compactMap { mechanism in
          guard let credential = credentials[mechanism]?[name] else { return nil }
          var info = DescribeUserScramCredentialsResponse.CredentialInfo()
          info.mechanism = mechanism.rawValue
          info.iterations = Int32(clamping: credential.iterations)
          if request.wantsStamps { info.addStamp(of: credential) }
          return info
        }
        if count > 1 {
          result.credentialInfos = []
          result.errorCode = ErrorCode.duplicateResource.rawValue
          result.errorMessage =
            "Cannot describe SCRAM credentials for the same user twice in a single request: \(name)"
        } else if result.credentialInfos.isEmpty {
          result.errorCode = ErrorCode.resourceNotFound.rawValue
          result.errorMessage = "Attempt to describe a user credential that does not exist: \(name)"
        }
        response.results.append(result)
      }
      return response
    }
  }

  private static func describeFileUsers(_ context: RequestContext) {
    var response = DescribeUserScramCredentialsResponse()
    response.fileUsers = context.session.server.configuration.fileUsers.map { user in
      var user = user
      user.isRevoked = !user.isNode && context.image.revokesFilePassword(of: user.name)
      return user
    }
    context.reply(response)
  }
}
