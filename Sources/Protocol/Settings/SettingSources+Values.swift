import Primitives

/// A broker's settings as the types that the node computes with.
extension SettingSources {
  package func integer(_ setting: Setting) -> Int { Int(value(setting)?.number ?? 0) }
  package func flag(_ setting: Setting) -> Bool { value(setting)?.flag ?? false }

  /// A setting in milliseconds, limited to a century. So sums and small multiples of it fit a `TimeSpan`.
  package func span(_ setting: Setting) -> TimeSpan { .milliseconds(min(Int64(integer(setting)), Self.century)) }
  /// A setting in seconds, with the same limit.
  package func seconds(_ setting: Setting) -> TimeSpan {
    .milliseconds(min(Int64(integer(setting)), Self.century / 1000) * 1000)
  }

  private static let century: Int64 = 3_155_760_000_000
}
