/// What protects a cluster's data. A restore and a mirror compare it between the original and its copy.
package struct AccessControl: Equatable, Sendable {
  package var hasAuthorizer: Bool
  /// Whether a listener uses TLS or SASL.
  package var hasSecureListener: Bool

  package init(hasAuthorizer: Bool, hasSecureListener: Bool) {
    self.hasAuthorizer = hasAuthorizer
    self.hasSecureListener = hasSecureListener
  }

  /// The option with which an operator accepts a copy without that protection.
  package static let waiver = "allow-open-access"

  /// The protection that `copy` lacks, in words. Nil if it lacks none.
  package func dropped(by copy: AccessControl) -> String? {
    if copy.hasAuthorizer { return nil }
    if hasAuthorizer { return "an authorizer" }
    return hasSecureListener && !copy.hasSecureListener ? "TLS or SASL" : nil
  }
}
