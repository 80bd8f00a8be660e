import Primitives

/// Suggests corrections for typos.
public enum Suggestion {
  /// The candidate that is most similar to a typo. Nil if more than a third of the letters differ.
  public static func closest(to word: String, among candidates: [String]) -> String? {
    var best: (distance: Int, candidate: String)?
    for candidate in candidates {
      let distance = editDistance(Array(word), Array(candidate))
      if best.map({ distance < $0.distance }) ?? true { best = (distance, candidate) }
    }
    if let best, best.distance <= max(1, max(word.count, best.candidate.count) / 3) { return best.candidate }
    let completions = candidates.filter { word.count >= 2 && $0.hasPrefix(word) }
    return completions.count == 1 ? completions[0] : nil
  }

  /// The end of a message about a wrong word: `. Did you mean topics?`. Empty if no candidate is similar.
  public static func hint(for word: String, among candidates: [String]) -> String {
    closest(to: word, among: candidates).map { ". Did you mean \($0)?" } ?? ""
  }
}
