import ClusterConnection
import ClusterHost
import ClusterQueries
import CommandLineTool
import KafkaClient
import Mirroring
import Settings
import Wire

/// Keeps the `mirror` commands from giving a secured cluster's data to an open one, unless the operator accepts that.
struct OpenAccess {
  static let option = Option.flag(
    AccessControl.waiver, help: "Accept that the copy lacks the access control of the original")

  private let session: MirrorSession
  private var isWaived: Bool { session.arguments[Self.option] }

  init(_ session: MirrorSession) { self.session = session }

  /// The mirror with the operator's consent, if this cluster needs that to follow the source. A running mirror gets
  /// the consent at once.
  func admit(_ mirror: MirrorDefinition, from source: RemoteCluster) async throws -> MirrorDefinition {
    let (here, there) = try await protections(source)
    guard let dropped = there.dropped(by: here), !mirror.allowsOpenAccess else { return mirror }
    guard isWaived else { throw refusal("the source uses \(dropped), but this cluster does not") }
    let admitted = mirror.allowingOpenAccess(to: try await source.ask { $0.metadata.id })
    if admitted.allowsOpenAccess { try await store(admitted) }
    return admitted
  }

  /// The same for the mirror with which the source will follow this cluster after a switch.
  func admit(reverse mirror: MirrorDefinition, at source: RemoteCluster) async throws -> MirrorDefinition {
    let (here, there) = try await protections(source)
    guard let dropped = here.dropped(by: there), !mirror.allowsOpenAccess else { return mirror }
    guard isWaived else {
      throw ClusterError(
        .refused,
        "this cluster uses \(dropped), but the source does not, and would mirror it after the switch. Nothing was "
          + "changed. Add --no-reverse, or --\(AccessControl.waiver) to let anybody read the records there")
    }
    return mirror.allowingOpenAccess(to: try await session.cluster.ask { $0.metadata.id })
  }

  /// A promotion cannot ask the source, so it relies on what the brokers have seen there.
  func admitPromotion() async throws {
    let status = try await session.cluster.mirrorStatuses().first { $0.name == session.name }
    guard status?.dropsAccessControl == true, !isWaived else { return }
    throw refusal("the source has access control, but this cluster does not")
  }

  /// Stores the consent for a running mirror, and waits until its brokers know it.
  private func store(_ mirror: MirrorDefinition) async throws {
    let consent = mirror.settings.filter { MirrorDefinition.field($0.name)?.field == .open }
    try await session.cluster.ask { try $0.orders.alter(.cluster, consent) }
    _ = try await session.wait { $0.dropsAccessControl ? "the brokers do not know the new setting yet" : nil }
  }

  private func refusal(_ reason: String) -> ClusterError {
    ClusterError(
      .refused,
      "\(reason), so anybody who reaches it would have every record. Nothing was changed. Secure this cluster first "
        + "(docs/guides/security.md), or repeat the command with --\(AccessControl.waiver)")
  }

  private func protections(_ source: RemoteCluster) async throws -> (here: AccessControl, source: AccessControl) {
    (
      try await Self.protection(of: session.cluster, reachedWith: .ofThisProcess),
      try await Self.protection(of: source, reachedWith: session.sourceSecurity())
    )
  }

  /// A cluster that hides its ACLs has an authorizer.
  private static func protection(of cluster: RemoteCluster, reachedWith security: ClientSecurity) async throws
    -> AccessControl
  {
    let hasAuthorizer = try await cluster.ask { try $0.catalog.rights(isAgreed: false) != .noAuthorizer }
    return AccessControl(hasAuthorizer: hasAuthorizer, hasSecureListener: security.isSecure)
  }
}
