import ClusterQueries

/// A cluster that an erasure concerns: the platform's own, or one of its mirrors.
package struct ErasedCluster {
  package enum Role: Sendable {
    case source, mirror

    /// For how long a question is repeated.
    package var timeoutMilliseconds: Int64 { self == .source ? 30_000 : 5000 }
  }

  package let servers: String
  /// For a mirror of a mirror, the addresses of the one that it follows.
  private let parent: String?
  private let role: Role
  private let access: ClusterAccess
  private let host: any EraserHost

  package init(_ role: Role, servers: String, parent: String? = nil, link: any ClusterLink, on host: any EraserHost) {
    self.role = role
    self.servers = servers
    self.parent = parent
    self.host = host
    access = ClusterAccess(link)
  }

  /// Asks with new metadata, and again while the errors may pass. The error of a mirror names it.
  package func ask<Value>(
    about scope: ClusterAccess.Scope = .noTopics, _ question: (ClusterAccess) throws -> Value
  ) throws -> Value {
    let deadline = host.now + role.timeoutMilliseconds
    do {
      return try access.insist(about: scope, question) { error in
        guard host.now < deadline else { throw error }
        try host.pause(milliseconds: 50)
      }
    } catch let error as QueryError where role == .mirror {
      throw KnownMirrors.Unreachable(servers: servers, parent: parent, reason: error.brief)
    }
  }

  /// The metadata of those of these topics that exist.
  func metadata(of topics: [String]) throws -> ClusterMetadata { try ask(about: .topics(topics)) { $0.metadata } }

  package func settings(of topic: String) throws -> [String: String] {
    try ask { try $0.catalog.settings(of: .topic(topic)) }
  }
}

extension ClusterAccess {
  /// The settings for all brokers. A hosted service, or a mirror that another program fills, need not show them.
  func visibleSettings() throws -> [String: String] {
    do {
      return try catalog.settings(of: .cluster)
    } catch let error as QueryError where error.code == .invalidRequest || error.code == .clusterAuthorizationFailed {
      return [:]
    }
  }
}
