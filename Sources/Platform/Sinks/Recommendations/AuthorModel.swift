/// An `ItemModel` whose items are the most popular authors.
struct AuthorModel: Sendable {
  private static let mostAuthors = 2000
  /// Beyond so many, an author needs `fewestFans`. With fewer, the model knows no more than the graph.
  private static let certainAuthors = 200
  private static let fewestFans = 20
  /// These values are from `scripts/benchmark recommendations`.
  private static let lambda = 300.0
  private static let halfLife = 100.0

  /// The most popular first.
  let authors: [Int32]
  let items: ItemModel
  /// The place of each person in `authors`.
  let places: [Int32: Int]

  init(authors: [Int32] = [], items: ItemModel = ItemModel(count: 0, weights: [])) {
    self.authors = authors
    self.items = items
    places = Dictionary(zip(authors, 0...)) { first, _ in first }
  }

  init(_ history: FollowHistory) {
    var fans = [Int](repeating: 0, count: history.count)
    for taste in history.tastes { fans[Int(taste.target)] += 1 }
    let wanted = min(Self.mostAuthors, max(Self.certainAuthors, fans.count { $0 >= Self.fewestFans }))
    let authors = fans.indices.filter { fans[$0] > 0 }.sorted { fans[$0] > fans[$1] }.prefix(wanted).map(Int32.init)
    let places = Dictionary(uniqueKeysWithValues: zip(authors, 0...))
    var chosen = [[Int]](repeating: [], count: history.count)
    for taste in history.tastes.reversed() where chosen[Int(taste.user)].count < Seeker.mostTastes {
      if let place = places[taste.target] { chosen[Int(taste.user)].append(place) }
    }
    var choices = SharedChoices(count: authors.count, halfLife: Self.halfLife)
    for list in chosen where list.count > 1 { choices.add(list) }
    self.init(authors: authors, items: ItemModel(choices, lambda: Self.lambda))
  }

  /// Two scores for each author: one in which all tastes are equal, and one in which newer tastes count more.
  func scores(for tastes: [Int32]) -> (lasting: [Float], recent: [Float]) {
    var lasting = [Float](repeating: 0, count: authors.count)
    var recent = lasting
    for (newer, taste) in tastes.prefix(Seeker.mostTastes).enumerated() {
      guard let place = places[taste] else { continue }
      items.row(place).withUnsafeBufferPointer { row in
        Self.add(row, times: 1, to: &lasting)
        Self.add(row, times: ItemModel.weight(after: newer), to: &recent)
      }
    }
    return (lasting, recent)
  }

  private static func add(_ row: UnsafeBufferPointer<Float>, times factor: Float, to sums: UnsafeMutablePointer<Float>)
  {
    for place in 0..<row.count { sums[place] += factor * row[place] }
  }

  /// The one of these tastes that speaks most for a person. Nil if none does so as much as one common fan would.
  func strongest(of tastes: [Int32], for person: Int32) -> Int32? {
    guard let column = places[person] else { return nil }
    var best: (taste: Int32?, weight: Float) = (nil, Float(0.5 / Self.lambda))
    for taste in tastes {
      guard let row = places[taste] else { continue }
      let weight = items.weights[row * items.count + column]
      if weight > best.weight { best = (taste, weight) }
    }
    return best.taste
  }
}
