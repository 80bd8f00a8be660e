// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A record of `__cluster_metadata`.
public struct RegisterControllerRecord: MetadataRecordMessage {
  public static let type: UInt32 = 27
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var controllerId: Int32 = 0
  public var incarnationId: UUID128 = .zero
  public var zkMigrationReady: Bool = false
  public var endPoints: [ControllerEndpoint] = []
  public var features: [ControllerFeature] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&controllerId)
    try c.uuid(&incarnationId)
    try c.bool(&zkMigrationReady)
    try c.structures(&endPoints)
    try c.structures(&features)
    try c.tags(&unknownTags)
  }

  public typealias ControllerEndpoint = BrokerRegistrationRequest.Listener

  public typealias ControllerFeature = BrokerRegistrationRequest.Feature
}
