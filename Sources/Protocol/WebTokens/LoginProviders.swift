/// How a node reaches identity providers. Other threads do the waiting, so a provider that is away delays no loop.
///
/// `say` gets messages for the operator, on any thread.
public protocol LoginProviders: Sendable {
  /// `url` begins with `file:`, `http://` or `https://`. Throws if a file has no keys.
  func keys(
    at url: String, _ access: ProviderAccess, renewingEvery seconds: Double, say: @escaping @Sendable (String) -> Void
  )
    throws(AuthenticationError) -> any KeySupply
  func tokens(from source: TokenSource, say: @escaping @Sendable (String) -> Void) -> any TokenSupply
}

/// A provider's keys, which are renewed for as long as this object lives.
public protocol KeySupply: AnyObject, Sendable {
  var keys: [LoginKey] { get }
  /// How often the source was read, with or without success.
  var readings: Int { get }
  /// A token fits none of the keys, so there may be a new one.
  func noteUnknownKey()
}

/// A client's token, which is renewed for as long as this object lives.
public protocol TokenSupply: AnyObject, Sendable {
  /// Returns at once.
  func token() throws(AuthenticationError) -> ClientToken
  /// A broker has refused the token. Its key may have been withdrawn, so another one is fetched.
  func noteRefusal()
  /// Gets the next token at once, with a new secret. The source must have the same `identity`.
  func replace(_ source: TokenSource)
}

/// Why there is no token or key. It has no secret.
public struct AuthenticationError: Error, Equatable, CustomStringConvertible {
  public var description: String
  /// Whether it may end without a change of the settings.
  public var mayPass: Bool

  public init(_ description: String, mayPass: Bool = false) {
    self.description = description
    self.mayPass = mayPass
  }
}
