/// Which requests need a token. Under every rule, a token that is sent is checked.
public enum TokenRule: String, Sendable, CaseIterable {
  case always
  /// Those that a proxy has forwarded. Only for a server that is meant for its own machine.
  case `public`
  /// None, because a proxy logs users in.
  case optional

  /// The rule that applies to a server with this address and these host names. Clients write their own headers, so a
  /// server that other machines can reach cannot tell which requests are local.
  public func applied(on address: String, hosts: [String]) -> TokenRule {
    let names = [address] + hosts.map { AccessCheck.nameAndPort($0)?.name ?? $0 }
    let isLocal = names.allSatisfy { AccessCheck.isLoopback($0.lowercased()) }
    return self == .public && !isLocal ? .always : self
  }
}
