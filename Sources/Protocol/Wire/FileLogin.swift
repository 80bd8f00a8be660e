import Primitives

/// The names of the users in one `sasl.jaas.config` of a broker's file. A node that joins must accept the same users.
///
/// It travels in a tagged field of DescribeConfigs, and only to clients that ask for it. Passwords never do.
package struct FileLogin: WireStruct {
  /// The users whose passwords are only in the file.
  package var users: [String] = []
  /// The users whose passwords are in the cluster's metadata. For PLAIN, a file must still name them.
  package var replacedUsers: [String] = []
  /// The users whose entries have no effect any more.
  package var deletedUsers: [String] = []
  private var laterFields = UnknownTags()

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&users)
    try c.strings(&replacedUsers)
    try c.strings(&deletedUsers)
    try c.tags(&laterFields)
  }

  fileprivate static let tag: UInt32 = 10_000
}

extension DescribeConfigsRequest {
  package var wantsFileLogins: Bool {
    get { unknownTags.fields.contains { $0.tag == FileLogin.tag } }
    set { unknownTags.fields = newValue ? [.init(tag: FileLogin.tag, bytes: [])] : [] }
  }
}

extension DescribeConfigsResponse.DescribeConfigsResourceResult {
  /// Nil for other settings, and from a broker that is older than this field.
  package var fileLogin: FileLogin? {
    get { (unknownTags[FileLogin.tag] as [FileLogin]).first }
    set { unknownTags[FileLogin.tag] = newValue.map { [$0] } ?? [] }
  }
}
