import Database

/// The reason why a partition could not be claimed.
public enum SinkError: Error, Equatable, CustomStringConvertible {
  case database(DatabaseError)
  /// The topic's number of partitions has changed since the file was created, so keys have moved.
  case partitionsChanged(topic: String, was: Int64, now: Int64)

  public var description: String {
    switch self {
    case .database(let error): error.description
    case .partitionsChanged(let topic, let was, let now):
      "\(topic) had \(was) partitions when the results were made and has \(now) now, so users and posts have moved to "
        + "other partitions. Create new topics with the number that you want, and rebuild the results from them."
    }
  }
}
