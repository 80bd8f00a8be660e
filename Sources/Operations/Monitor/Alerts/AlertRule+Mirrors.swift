/// Rules about one mirror each.
extension AlertRule {
  /// Milliseconds.
  private static let longestMirrorLag: Int64 = 30_000

  static func mirrorStopped(_ context: Context) -> [Finding]? {
    judgeMirrors(context) { $0.troubles.first.map { "needs an operator: \(Phrase.clean($0))" } }
  }

  static func mirrorBehind(_ context: Context) -> [Finding]? {
    judgeMirrors(context) { mirror in
      guard let lag = mirror.lagMilliseconds else {
        return mirror.state == "disconnected" ? "cannot reach its source" : nil
      }
      guard lag >= longestMirrorLag else { return nil }
      return "is \(Phrase.time(Double(lag))) behind"
        + (mirror.state == "disconnected" ? ": its source does not answer" : "")
    }
  }

  private static func judgeMirrors(_ context: Context, _ problem: (MirrorView) -> String?) -> [Finding]? {
    guard context.model.verdict.word != .unknown else { return nil }
    return (context.model.mirrors ?? []).filter(\.isCopying).compactMap { mirror in
      let name = Phrase.clean(mirror.name)
      return problem(mirror).map {
        .bad(
          "mirror \(name)", "mirror \(name) \($0)",
          "see what helps: \(context.command("mirror status \(Phrase.word(name))"))")
      }
    }
  }
}
