/// What the words in names and values usually mean. The lists spare the user questions, or add some. A column with
/// none of these words is judged by its values.
enum Vocabulary {
  /// The words of `isHidden`, `is_hidden` or `Is hidden`, in lower case.
  static func words(in name: some StringProtocol) -> [String] {
    var (spaced, previous): (String, Character) = ("", " ")
    for character in name {
      if character.isUppercase, previous.isLowercase { spaced.append(" ") }
      spaced.append(character)
      previous = character
    }
    return spaced.lowercased().split { !$0.isLetter }.map(String.init)
  }

  /// A list of words, which also has their plurals.
  struct List: ExpressibleByStringLiteral {
    private let words: Set<String>

    init(stringLiteral text: String) { words = Set(text.split(whereSeparator: \.isWhitespace).map(String.init)) }

    func has(_ word: String) -> Bool {
      words.contains(word) || word.hasSuffix("s") && words.contains(String(word.dropLast()))
    }
    func hasAny(of words: [String]) -> Bool { words.contains(where: has) }
  }

  // MARK: - Values

  /// WordPress keeps all versions of a post with the state `inherit`, also those of drafts.
  static let hiddenStates: List = """
    auto-draft banned deleted draft future hidden inherit pending private removed scheduled spam suspended trash
    """
  /// In a value or a column's name, these say that a row waits for its publication or approval.
  static let pending: List = """
    accepted approved confirmed draft future pending publish published requested review scheduled unapproved
    """
  /// In the type of an event, these say that it hides something.
  static let protecting: List = """
    ban banned block blocked blocking deactivate deactivated delete deleted deletion destroy destroyed hidden hide lock
    locked privacy protect protected removal remove removed suspend suspended suspension takedown unfollow unfollowed
    unpublish unpublished visibility
    """
  static let closedAudiences: List = "direct friend follower mutual member only limited"
  static let shownStates: List = """
    accepted active approved confirmed edited enabled followed following liked live mutual normal ok open posted
    public publish published sent visible
    """
  static let ordinaryKinds: List =
    "post comment reply text image photo video link article note regular default everyone user person"
  static let likes: List = "like up upvote thumbsup thumbs_up love heart favorite favourite star +1 👍 ❤ ❤️"

  /// Spreadsheets write these in their users' languages, and MySQL writes a bit as a byte.
  private static let trues: Set = [
    "true", "t", "1", "1.0", "yes", "y", "on", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar", "истина",
    "ja",
    "oui", "sí", "sim", "да", "\u{1}",
  ]
  private static let falses: Set = [
    "false", "f", "no", "n", "off", "falsch", "faux", "falso", "onwaar", "ложь", "nein", "non", "não", "нет", "\0",
  ]
  private static let firstDays: Set<Substring> = ["0001-01-01", "0001-12-31", "0000-12-31"]
  private static let nones: Set = ["0", "0.0", "None", "NaN", "nan", "NaT", "NA", "nil"]

  static func isTrue(_ text: String) -> Bool { trues.contains(text.lowercased()) }
  static func isShown(_ text: String) -> Bool { isTrue(text) || shownStates.has(text.lowercased()) }
  static func isEmpty(_ text: String) -> Bool { text.isEmpty || text == "{}" || text == "[]" }
  static func isNone(_ text: String) -> Bool { nones.contains(text) }

  /// MySQL, Go and .NET have their first date for “never”. West of Greenwich, Go's is in the year before.
  static func isFalse(_ text: String) -> Bool {
    guard text.utf8.count < 10 else { return text.hasPrefix("0000-00-00") || firstDays.contains(text.prefix(10)) }
    return falses.contains(text.lowercased()) || isNone(text)
  }

  /// Whether it begins like a date, or is as long as a Unix time.
  static func looksLikeTime(_ text: String) -> Bool {
    if Int(text) != nil { return text.hasPrefix("1") && [10, 13].contains(text.utf8.count) }
    return text.prefixMatch(of: #/\d{4}[-/.]\d\d?[-/.]\d|\d\d?[-/.]\d\d?[-/.]\d{4}|.{6,20} \d\d?:\d\d/#) != nil
  }

  // MARK: - Names

  static let hiding: List = """
    anonymous archived ban banned blocked censored circle confidential deactivated del delete deleted deletion denied
    direct disabled discarded dislike dm down downvote draft embargo erased expire expired expiry flagged held hidden
    hide inactive intern internal invisible moderated muted only paywall pending privat private protected purged
    quarantine quarantined queue queued recipient rejected removal removed reported requested restricted revoked
    scheduled secret shadow shadowbanned silenced spam suspended suspension takedown tombstone trash trashed
    unapproved unlisted unpublished whisper withdrawn withheld
    """
  static let showing: List = """
    accepted activated active approved available confirmed display enabled listed live public publish published
    searchable show shown visible
    """
  static let classifying: List = """
    access acl archetype audience flag group kind level mod mode moderation permission privacy reason review scope
    state status type visibility
    """
  static let voting: List =
    "content direction emoji like liked point positive rating reaction score star up upvote value vote weight"
  /// These hide a post, but not a user.
  static let guarding: List = "chat deleter passcode passphrase password premium receiver remover required room team"
  static let negating: List = "never no non not"
  static let disliking: List = "dislike down downvote negative"
  static let stating: List = "moderation state status visibility"
  static let timing: List = "after at date from gmt go on start time utc"
  /// These make a name harmless whatever else it has.
  static let counting: List = "count num number total"
  /// The same in a user's row.
  static let personal: List = "email key notification"
  /// These make a name harmless unless it also has a word that hides.
  static let describing: List = "email last notification uri url"

  /// One harmless word is not enough, as `comment_type` and `author_only` show.
  static func isHarmless(_ words: [String]) -> Bool {
    if harmlessPairs.has(words.joined()) { return true }
    return harmless.hasAny(of: words) && words.allSatisfy { harmless.has($0) || fillers.has($0) }
  }

  private static let fillers: List = "at has id is of on post profile user"
  private static let harmlessPairs: List = """
    commentsenabled commentstatus contenttype devicetype displayname mediatype menuorder mimetype pingstatus
    showreblog
    """
  private static let harmless: List = """
    admin age agent app author avatar bio birth birthday bot browser category city client code color comment community
    content country created date day description device dob domain downvote edit edited family favorite favorited
    favourite featured first follower following format gender given gmt handle hashtag height image impression index
    ip joined karma lang language lat latitude length like link lng local locale location lon longitude media mime
    modified month name nick notify order path phone pinned plan platform point position premium rank rating read
    reading reblog region replies reply repost retweet retweeted role score share size slug source staff stickied
    sticky superuser tag text theme time timestamp timezone title topic truncated unnamed update updated upvote
    username uuid verified version view vote website width word year
    """
  /// Words in a file's name that say nothing about its rows.
  static let packaging: List = """
    all and backup batch by chunk clean cleaned combined converted copy corrected csv data db dump export exported
    feed file final fixed for from full history import imported json jsonl latest list mariadb merged mysql ndjson new
    of old on out page part per pg postgres postgresql prod production public published result row sample sheet sorted
    tab table test to tsv txt updated utf v with
    """
}
