import Database

extension SocialReader {
  /// A record that a consumer has set aside.
  public struct Aside: Sendable, Equatable {
    public var partition: PartitionName
    public var offset: Int64
    public var reason: String
    /// The beginning of the record's value.
    public var value = ""

    public init(partition: PartitionName, offset: Int64, reason: String) {
      self.partition = partition
      self.offset = offset
      self.reason = reason
    }
  }

  /// The last record of a partition that the sink has set aside. Nil if there is none.
  public func newestAside(of sink: Sink, in partition: PartitionName) throws(DatabaseError) -> Aside? {
    try asides(of: sink, only: [partition], limit: 1).first
  }

  /// The last records of each partition that the sink has set aside, the newest first. `partitions`: nil for all.
  public func asides(of sink: Sink, only partitions: Set<PartitionName>? = nil, limit: Int) throws(DatabaseError)
    -> [Aside]
  {
    try read(sink, only: partitions) { files throws(DatabaseError) in
      var asides: [Aside] = []
      for file in files {
        let rows = try file.statement("SELECT offset, reason, value FROM aside ORDER BY offset DESC LIMIT ?")
        rows.bind(1, Int64(limit))
        asides += try rows.all { row in
          var aside = Aside(partition: file.partition, offset: row.integer(0), reason: row.text(1))
          aside.value = row.text(2)
          return aside
        }
      }
      return asides
    }
  }
}
