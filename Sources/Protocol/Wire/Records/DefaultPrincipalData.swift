// Written by scripts/generate-messages. Change that script, not this file.

/// The principal of the original client in an Envelope request.
public struct DefaultPrincipalData: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var type: String = ""
  public var name: String = ""
  public var tokenAuthenticated: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&type)
    try c.string(&name)
    try c.bool(&tokenAuthenticated)
    try c.tags(&unknownTags)
  }
}
