import Security
import Wire

/// The SCRAM passwords of one cluster, each as a stamp that changes when the password is set.
///
/// A stamp is a hash of the salt, which everybody gets who begins a login. It tells nothing about the password.
package struct Passwords: Equatable, Sendable {
  struct Owner: Hashable {
    let user: String
    let mechanism: Int8

    var withOtherMechanism: Owner {
      let other: ScramMechanism = mechanism == ScramMechanism.sha256.rawValue ? .sha512 : .sha256
      return Owner(user: user, mechanism: other.rawValue)
    }
  }

  private(set) var stamps: [Owner: String] = [:]

  /// The stamp of a password in Apache Kafka, which only tells that there is a password.
  static let unknownStamp = "?"
  fileprivate static let tag: UInt32 = 10_000

  package init(_ credentials: [ScramMechanism: [String: ScramCredential]]) {
    for (mechanism, users) in credentials {
      for (user, credential) in users {
        stamps[Owner(user: user, mechanism: mechanism.rawValue)] = shortHash(shortHash(credential.salt).utf8)
      }
    }
  }

  package init(_ response: DescribeUserScramCredentialsResponse) {
    for result in response.results {
      for info in result.credentialInfos {
        // The source could send any bytes, so they are hashed once more before they are stored.
        let stamp = info.unknownTags.fields.first { $0.tag == Self.tag }.map { shortHash($0.bytes) }
        stamps[Owner(user: result.user, mechanism: info.mechanism)] = stamp ?? Self.unknownStamp
      }
    }
  }
}

extension DescribeUserScramCredentialsRequest {
  /// Asks for all users, with their stamps.
  package static var withStamps: DescribeUserScramCredentialsRequest {
    var request = DescribeUserScramCredentialsRequest()
    request.users = nil
    request.unknownTags.fields = [.init(tag: Passwords.tag, bytes: [])]
    return request
  }

  package var wantsStamps: Bool { unknownTags.fields.contains { $0.tag == Passwords.tag } }
}

extension DescribeUserScramCredentialsResponse.CredentialInfo {
  package mutating func addStamp(of credential: ScramCredential) {
    unknownTags.fields = [.init(tag: Passwords.tag, bytes: Array(shortHash(credential.salt).utf8))]
  }
}
