import Database

extension SocialReader {
  /// A record that a consumer has set aside.
  public struct Aside: Sendable, Equatable {
    public var partition: PartitionName
    public var offset: Int64
    public var reason: String

    public init(partition: PartitionName, offset: Int64, reason: String) {
      self.partition = partition
      self.offset = offset
      self.reason = reason
    }
  }

  /// The last record of a partition that the sink has set aside. Nil if there is none.
  public func newestAside(of sink: Sink, in partition: PartitionName) throws(DatabaseError) -> Aside? {
    try read(sink, only: [partition]) { files throws(DatabaseError) -> Aside? in
      guard let file = files.first else { return nil }
      let rows = try file.statement("SELECT offset, reason FROM aside ORDER BY offset DESC LIMIT 1")
      var newest: Aside?
      try rows.eachRow { newest = Aside(partition: partition, offset: rows.integer(0), reason: rows.text(1)) }
      return newest
    } ?? nil
  }
}
