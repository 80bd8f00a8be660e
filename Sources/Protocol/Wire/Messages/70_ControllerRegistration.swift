// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ControllerRegistrationRequest: RequestMessage {
  public typealias Response = ControllerRegistrationResponse
  public static let apiKey = ApiKey.controllerRegistration
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var controllerId: Int32 = 0
  public var incarnationId: UUID128 = .zero
  public var zkMigrationReady: Bool = false
  public var listeners: [Listener] = []
  public var features: [Feature] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&controllerId)
    try c.uuid(&incarnationId)
    try c.bool(&zkMigrationReady)
    try c.structures(&listeners)
    try c.structures(&features)
    try c.tags(&unknownTags)
  }

  public typealias Listener = BrokerRegistrationRequest.Listener

  public typealias Feature = BrokerRegistrationRequest.Feature
}

public struct ControllerRegistrationResponse: ThrottledResponse {
  public typealias Request = ControllerRegistrationRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.tags(&unknownTags)
  }
}
