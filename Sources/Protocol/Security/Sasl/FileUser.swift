import Wire

/// A user whom `sasl.jaas.config` in a broker's file names.
package struct FileUser: WireStruct {
  package var name = ""
  /// Nodes authenticate with this name, so only their files can change its password.
  package var isNode = false
  /// The password in the file no longer counts.
  package var isRevoked = false
  private var laterFields = UnknownTags()

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.bool(&isNode)
    try c.bool(&isRevoked)
    try c.tags(&laterFields)
  }

  fileprivate static let tag: UInt32 = 10_010
}

extension DescribeUserScramCredentialsRequest {
  package static var forFileUsers: Self {
    var request = Self()
    request.unknownTags.fields = [.init(tag: FileUser.tag, bytes: [])]
    return request
  }

  package var wantsFileUsers: Bool { unknownTags.fields.contains { $0.tag == FileUser.tag } }
}

extension DescribeUserScramCredentialsResponse {
  /// Empty from Apache Kafka, and from a broker that is older than this field.
  package var fileUsers: [FileUser] {
    get { unknownTags[FileUser.tag] }
    set { unknownTags[FileUser.tag] = newValue }
  }
}
