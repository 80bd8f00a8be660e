/// Rules about one mirror each.
extension AlertRule {
  static func mirrorStopped(_ context: Context) -> [Finding]? { judgeMirrors(context, \.stoppage) }

  static func mirrorBehind(_ context: Context) -> [Finding]? { judgeMirrors(context, \.delay) }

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
