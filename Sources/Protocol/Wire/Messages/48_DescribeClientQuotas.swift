// Written by scripts/generate-messages. Change that script, not this file.

public struct DescribeClientQuotasRequest: RequestMessage {
  public typealias Response = DescribeClientQuotasResponse
  public static let apiKey = ApiKey.describeClientQuotas
  public static let versions = Versions(0...1, flexibleFrom: 1)

  public var components: [ComponentData] = []
  public var strict: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&components)
    try c.bool(&strict)
    try c.tags(&unknownTags)
  }

  public struct ComponentData: WireStruct {
    public var entityType: String = ""
    public var matchType: Int8 = 0
    public var match: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&entityType)
      try c.int8(&matchType)
      try c.nullableString(&match)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeClientQuotasResponse: ThrottledResponse {
  public typealias Request = DescribeClientQuotasRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var entries: [EntryData]? = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.nullableStructures(&entries)
    try c.tags(&unknownTags)
  }

  public struct EntryData: WireStruct {
    public var entity: [EntityData] = []
    public var values: [ValueData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.structures(&entity)
      try c.structures(&values)
      try c.tags(&unknownTags)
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
      try c.tags(&unknownTags)
    }
  }

  public struct ValueData: WireStruct {
    public var key: String = ""
    public var value: Double = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&key)
      try c.float64(&value)
      try c.tags(&unknownTags)
    }
  }
}
