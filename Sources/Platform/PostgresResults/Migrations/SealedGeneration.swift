/// Reads the rows of `generation` that releases 0.5 and 0.6 have sealed against 0.4. No step can undo that while a
/// process of 0.6 may seal them again.
///
/// | generation | `version` | the time since which it is ready |
/// |---|---|---|
/// | not sealed | the tables' version | `ready` |
/// | sealed | 1000 more | `ready` |
/// | sealed and ready | 2000 more | `raised` |
enum SealedGeneration {
  static let plainVersion = "version % 1000"
  static let readyTime = "(CASE WHEN version >= 2000 THEN raised ELSE ready END)"
}
