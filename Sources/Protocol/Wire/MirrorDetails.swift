/// The part of a `MirrorReport` that travels in a tagged field, because older programs do not know it.
package struct MirrorDetails: WireStruct {
  /// When the ACLs here were the source's, and no revoked password was left. Only one broker knows it.
  package var rightsAge: Int64 = -1
  /// See `MirrorStatus` for these.
  package var waits: [String] = []
  package var notes: [String] = []
  package var lateTransactions: [Transaction] = []
  /// At most one, after the mirror's end.
  package var legacies: [MirrorLegacy] = []
  private var laterFields = UnknownTags()

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&rightsAge)
    try c.strings(&waits)
    try c.strings(&notes)
    try c.structures(&lateTransactions)
    try c.structures(&legacies)
    try c.tags(&laterFields)
  }

  /// A producer's last copied transaction in one partition.
  package struct Transaction: WireStruct {
    package var producer: Int64 = -1
    package var topic = ""
    package var index: Int32 = 0
    /// It ended at least so long ago.
    package var endAge: Int64 = 0

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&producer)
      try c.string(&topic)
      try c.int32(&index)
      try c.int64(&endAge)
    }
  }
}

/// What an ended mirror remembers of its source. In a failback, it tells what has changed since.
package struct MirrorLegacy: WireStruct {
  /// The fields of the same names in `MirrorDefinition`.
  package var source = ""
  package var rights: [String] = []
  package var users: [String] = []

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&source)
    try c.strings(&rights)
    try c.strings(&users)
  }
}
