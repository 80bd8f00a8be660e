import Primitives

/// Why a cluster has not answered a question, or has not carried out an order.
package struct QueryError: Error, CustomStringConvertible {
  package enum Kind: Sendable {
    /// Another attempt may succeed.
    case passing
    /// The cluster does not have this request.
    case unsupported
    /// The login lacks a right.
    case denied
    case refused, timeout
  }

  package enum Cause: Sendable {
    /// A broker has answered with an error code.
    case answer(ErrorCode, message: String)
    /// The link has failed with an error of its own. `brief` is the reason without the address.
    case link(any Error, brief: String)
  }

  package let kind: Kind
  package let description: String
  /// The underlying failure. Nil if the answers themselves show what is wrong, such as a missing leader.
  package let cause: Cause?

  package init(_ kind: Kind, _ description: String, cause: Cause? = nil) {
    self.kind = kind
    self.description = description
    self.cause = cause
  }

  package var code: ErrorCode? { if case .answer(let code, _) = cause { code } else { nil } }

  /// The reason, for a sentence that names the cluster already.
  package var brief: String { if case .link(_, let brief) = cause { brief } else { description } }

  private static let denials: [ErrorCode] = [
    .topicAuthorizationFailed, .groupAuthorizationFailed, .clusterAuthorizationFailed,
    .transactionalIdAuthorizationFailed,
  ]

  /// Throws unless the code is NONE or harmless.
  ///
  /// - Parameter message: the broker's own words, if they are not the subject.
  package static func check(
    _ number: Int16, _ subject: @autoclosure () -> String, message: String? = nil, harmless: [ErrorCode] = []
  ) throws {
    let code = ErrorCode(rawValue: number) ?? .unknownServerError
    guard number != 0, !harmless.contains(code) else { return }
    let kind: Kind =
      switch code {
      case .unsupportedVersion: .unsupported
      case _ where denials.contains(code): .denied
      default: code.isRetriable ? .passing : .refused
      }
    throw QueryError(kind, "\(code.name): \(subject())", cause: .answer(code, message: message ?? subject()))
  }

  /// Returns the result of `work`, or nil if the cluster does not show it to this login, or to anybody.
  package static func ifVisible<Value>(_ work: () throws -> Value?) throws -> Value? {
    do { return try work() } catch let error as QueryError where [.denied, .unsupported].contains(error.kind) {
      return nil
    }
  }
}
