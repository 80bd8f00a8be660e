// Written by scripts/generate-messages. Change that script, not this file.

/// AlterClientQuotas request (API key 49), versions 0–1, flexible from 1.
public struct AlterClientQuotasRequest: RequestMessage {
  public typealias Response = AlterClientQuotasResponse
  public static let name = "AlterClientQuotasRequest"
  public static let apiKey = ApiKey.alterClientQuotas
  public static let validVersions: ClosedRange<Int16> = 0...1
  public static let firstFlexibleVersion: Int16? = 1

  public var entries: [EntryData] = []
  public var validateOnly: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&entries)
    try c.bool(&validateOnly)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }

  public struct EntryData: WireStruct {
    public var entity: [EntityData] = []
    public var ops: [OpData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.structures(&entity)
      try c.structures(&ops)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }

  public struct EntityData: WireStruct {
    public var entityType: String = ""
    public var entityName: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&entityType)
      try c.nullableString(&entityName)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }

  public struct OpData: WireStruct {
    public var key: String = ""
    public var value: Double = 0
    public var remove: Bool = false
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&key)
      try c.float64(&value)
      try c.bool(&remove)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }
}

/// AlterClientQuotas response (API key 49), versions 0–1, flexible from 1.
public struct AlterClientQuotasResponse: ThrottledResponse {
  public static let name = "AlterClientQuotasResponse"
  public static let apiKey = ApiKey.alterClientQuotas
  public static let validVersions: ClosedRange<Int16> = 0...1
  public static let firstFlexibleVersion: Int16? = 1

  public var throttleTimeMs: Int32 = 0
  public var entries: [EntryData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&entries)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }

  public struct EntryData: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var entity: [EntityData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.structures(&entity)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }

  public struct EntityData: WireStruct {
    public var entityType: String = ""
    public var entityName: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&entityType)
      try c.nullableString(&entityName)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }
}
