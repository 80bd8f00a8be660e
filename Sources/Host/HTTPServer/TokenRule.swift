/// Which requests need a token. Under every rule, a token that is sent is checked.
public enum TokenRule: String, Sendable, CaseIterable {
  case always
  /// Requests for a public host name, and those that a proxy has forwarded. Clients write both signs themselves, so
  /// this rule is safe only if strangers cannot reach the port directly.
  case `public`
  /// None, because a proxy logs users in.
  case optional

  /// The rule for a server on this address, if the operator has chosen none.
  public static func usual(on address: String) -> TokenRule {
    AccessCheck.isLoopback(address.lowercased()) ? .public : .always
  }
}
