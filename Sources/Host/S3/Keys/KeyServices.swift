import Machine
import Primitives
import WebClient

/// Exchanges a token in a file for keys, with AssumeRoleWithWebIdentity of a security token service (STS).
struct WebIdentity: Hashable {
  private let url: String
  private let tokenFile: String
  private var form = ["Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15"]

  /// Nil if the profile names no token.
  init?(_ profile: KeyProfile, _ variables: KeyProfile) throws(ObjectFailure) {
    guard let file = profile["web_identity_token_file"] else { return nil }
    guard let url = profile["endpoint_url_sts"] ?? variables["endpoint_url_sts"] else {
      throw ObjectFailure(
        refusal: "web identity needs the token service's address in AWS_ENDPOINT_URL_STS, such as "
          + "https://sts.REGION.amazonaws.com")
    }
    self.url = url
    tokenFile = file
    form["RoleArn"] = profile["role_arn"]
    form["RoleSessionName"] = profile["role_session_name"] ?? "streamsocial"
  }

  func fetch(trusting authorities: String?) throws(ObjectFailure) -> AccessKeys {
    var form = form
    form["WebIdentityToken"] = try readToken(in: tokenFile)
    var request = WebRequest(url: url, patience: .seconds(10))
    request.headers = ["Content-Type: application/x-www-form-urlencoded"]
    request.body = Array(RequestSigner.query(form).utf8)
    request.authorities = authorities
    request.usesProxies = !S3Client.isLoopback(url)
    let name = "the token service (STS)"
    return try AccessKeys(from: name, field: request.reply(of: name).text(of:))
  }
}

/// Gets keys from the agent beside a container, as in ECS and with EKS Pod Identity.
struct ContainerEndpoint: Hashable {
  private let url: String
  private let token: String?
  private let tokenFile: String?

  /// Nil if the profile names no endpoint.
  init?(_ profile: KeyProfile) throws(ObjectFailure) {
    guard let url = profile["container_credentials_full_uri"] else {
      if profile["container_credentials_relative_uri"] == nil { return nil }
      throw ObjectFailure(
        refusal: "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI names no host; put the whole address into "
          + "AWS_CONTAINER_CREDENTIALS_FULL_URI; see docs/reference/stores.md#keys")
    }
    self.url = url
    token = profile["container_authorization_token"]
    tokenFile = profile["container_authorization_token_file"]
  }

  func fetch(trusting authorities: String?) throws(ObjectFailure) -> AccessKeys {
    var request = WebRequest(url: url, patience: .seconds(10))
    var token = token
    if let tokenFile { token = try readToken(in: tokenFile) }
    if let token { request.headers = ["Authorization: " + token.filter { !$0.isNewline }] }
    request.authorities = authorities
    // The agent is on this machine, and a proxy would see the keys.
    request.usesProxies = false
    let name = "the container's endpoint for keys"
    let body = try request.reply(of: name).answer.body
    return try AccessKeys(json: String(decoding: body, as: UTF8.self), from: name)
  }
}

/// Reads a token. Kubernetes replaces its file before it ends.
private func readToken(in file: String) throws(ObjectFailure) -> String {
  guard let text = SmallFile.text(of: file) else {
    throw ObjectFailure(refusal: "the file with the token for the bucket's keys cannot be read as UTF-8 text")
  }
  return KeyProfile.trimmed(text[...])
}

extension WebRequest {
  /// Sends the request, and throws unless the service has answered with success.
  fileprivate func reply(of service: String) throws(ObjectFailure) -> S3Reply {
    let reply: S3Reply
    do { reply = S3Reply(answer: try send()) } catch {
      throw ObjectFailure(.unavailable, "\(service) does not answer: \(error.reason)")
    }
    if let reason = reply.answer.interruption {
      throw ObjectFailure(.unavailable, "the answer of \(service) broke off: \(reason)")
    }
    guard reply.answer.status == 200 else {
      throw reply.unavailability(of: service, advice: reply.isBusy ? "" : "; check the token and its role")
    }
    return reply
  }
}
