import Primitives

/// Creates sentences of common words, some with a tag.
enum Words {
  static let list = [
    "the", "a", "to", "and", "of", "in", "is", "it", "you", "that", "was", "for", "on", "are", "with", "they", "this",
    "have", "from", "one", "today", "coffee", "morning", "finally", "weekend", "music", "photo", "friends", "city",
    "train", "rain", "summer", "game", "tonight", "watching", "reading", "new", "album", "great", "love", "never",
    "again", "people", "think", "work", "home", "better", "little", "everything", "always", "beautiful", "tomorrow",
    "kitchen", "garden", "football", "mountain", "river", "question", "answer", "story",
  ]

  /// The tags, the most common first.
  static let tags = [
    "rain", "football", "music", "coffee", "photo", "summer", "weekend", "album", "game", "garden", "train", "reading",
    "mountain", "kitchen", "river", "story",
  ]

  /// A text with about `mean` words. Short texts are common and long ones rare (geometric distribution, up to 5 times
  /// the mean).
  static func text(mean: Int, _ random: inout RandomSource) -> String {
    var count = 1
    while count < mean * 5, random.next() % UInt64(max(1, mean)) != 0 { count += 1 }
    var text = ""
    for index in 0..<count {
      if index > 0 { text += " " }
      text += list[Int(random.next() % UInt64(list.count))]
    }
    // Use the lower of two random numbers, so that some tags are far more common than others.
    if random.next() % 3 == 0 {
      let count = UInt64(tags.count)
      text += " #" + tags[Int(min(random.next() % count, random.next() % count))]
    }
    return text
  }
}
