// Written by scripts/generate-messages. Change that script, not this file.

public struct AlterClientQuotasRequest: RequestMessage {
  public typealias Response = AlterClientQuotasResponse
  public static let apiKey = ApiKey.alterClientQuotas
  public static let versions = Versions(0...1, flexibleFrom: 1)

  public var entries: [EntryData] = []
  public var validateOnly: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&entries)
    try c.bool(&validateOnly)
    try c.tags(&unknownTags)
  }

  public struct EntryData: WireStruct {
    public var entity: [EntityData] = []
    public var ops: [OpData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.structures(&entity)
      try c.structures(&ops)
      try c.tags(&unknownTags)
    }
  }

  public typealias EntityData = DescribeClientQuotasResponse.EntityData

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
      try c.tags(&unknownTags)
    }
  }
}

public struct AlterClientQuotasResponse: ThrottledResponse {
  public typealias Request = AlterClientQuotasRequest

  public var throttleTimeMs: Int32 = 0
  public var entries: [EntryData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&entries)
    try c.tags(&unknownTags)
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
      try c.tags(&unknownTags)
    }
  }

  public typealias EntityData = DescribeClientQuotasResponse.EntityData
}
