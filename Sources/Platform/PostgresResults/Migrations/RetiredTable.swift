import Postgres

/// `tag_hour`, which nothing reads. The `analytics` consumers of release 0.6 write to it, so every generation must have
/// it while they may run.
enum RetiredTable {
  static let schema = """
    CREATE TABLE tag_hour(hour bigint, tag text COLLATE "C", n bigint NOT NULL, PRIMARY KEY (hour, tag));
    """

  /// For erasure, because it has the tags of deleted posts.
  static let removal = PostgresQuery("DELETE FROM tag_hour")
}
