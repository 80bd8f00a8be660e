import Primitives

/// Why a request or a procedure has failed.
package struct TakeoverError: Error, CustomStringConvertible {
  package enum Kind: Sendable {
    /// Another attempt may succeed.
    case passing
    /// The cluster does not have this request.
    case unsupported
    /// The login lacks a right.
    case denied
    case refused, timeout
  }

  /// The words of a `streamsocial` command, and the cluster that it is for.
  package typealias Advice = (side: Side, words: [String])

  package var kind: Kind
  package var description: String
  package var next: Advice?

  package init(_ kind: Kind, _ description: String, next: Advice? = nil) {
    (self.kind, self.description, self.next) = (kind, description, next)
  }

  private static let denials: [ErrorCode] = [
    .topicAuthorizationFailed, .groupAuthorizationFailed, .clusterAuthorizationFailed,
    .transactionalIdAuthorizationFailed,
  ]

  /// Throws unless the code is NONE or harmless.
  static func check(_ number: Int16, _ subject: @autoclosure () -> String, harmless: [ErrorCode] = []) throws {
    let code = ErrorCode(rawValue: number) ?? .unknownServerError
    guard number != 0, !harmless.contains(code) else { return }
    let kind: Kind =
      switch code {
      case .unsupportedVersion: .unsupported
      case _ where denials.contains(code): .denied
      default: code.isRetriable ? .passing : .refused
      }
    throw TakeoverError(kind, "\(code.name): \(subject())")
  }

  /// Nil if the cluster does not show this to the login, or to anybody.
  static func ifVisible<Value>(_ work: () throws -> Value?) throws -> Value? {
    do { return try work() } catch let error as TakeoverError where [.denied, .unsupported].contains(error.kind) {
      return nil
    }
  }
}
