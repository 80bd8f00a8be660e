import CLibSSL

/// The time in which a certificate and all its CAs are valid, in seconds since 1970.
public struct ChainValidity: Equatable, Sendable {
  public private(set) var start = Int64.min
  public private(set) var end = Int64.max

  /// Reads one of OpenSSL's stacks of certificates. Nil if it is empty.
  init?(of chain: OpaquePointer?) {
    guard ctls_chain_validity(chain, &start, &end) == 1 else { return nil }
  }

  /// Of the chain from a context's own certificate up to the first one that it trusts. Nil if it shows none.
  init?(shownBy context: OpaquePointer) {
    guard ctls_own_validity(context, &start, &end) == 1 else { return nil }
  }

  public func contains(_ second: Int64) -> Bool { start <= second && second < end }
}
