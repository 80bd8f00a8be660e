/// An invented person of the simulated traffic. Name and language depend only on the user's number.
struct Persona {
  private struct Names {
    var language: Sentences
    /// Each with its spelling in handles.
    var given: [(written: String, handle: String)]
    var family: [String]
    var bios: [String]

    init(_ language: Sentences, given: String, family: String, bios: [String]) {
      self.language = language
      self.given = given.split(separator: " ").map { name in
        let forms = name.split(separator: "=")
        return (String(forms[0]), forms[forms.count - 1].lowercased())
      }
      self.family = family.split(separator: " ").map(String.init)
      self.bios = bios
    }
  }

  private static let english = Names(
    .english, given: "Nora Owen Priya Felix Maya Theo Iris Jamal Ruth Callum Zoe Hugo Amara Ben Lena Sam Tess",
    family: "Alder Brook Castell Dunmore Ellery Fairlie Garland Holt Ingle Marsh Okoro Pike Rowan",
    bios: ["Mostly outdoors.", "Coffee first.", "Reads on trains.", "Amateur baker, professional eater.", ""])

  /// One for each community of the traffic, in which people mostly react to each other.
  private static let communities: [Names] = {
    let others = [
      Names(
        .spanish, given: "Lucía=lucia Mateo Inés=ines Pablo Carmen Iván=ivan Elena",
        family: "Arroyo Beltrán Cano Duarte Ferrer", bios: ["Siempre con un libro.", "Cocino y camino.", ""]),
      Names(
        .japanese, given: "陽菜=hina 蓮=ren 結衣=yui 大翔=hiroto 美咲=misaki 悠真=yuma 葵=aoi", family: "青木 川口 森田 西村 小野",
        bios: ["散歩と珈琲が好きです。", "猫と暮らしています。", ""]),
      Names(
        .german, given: "Jördis=joerdis Malte Svenja Till Frieda Jonas Anke", family: "Ahrens Brückner Dorn Eckert Voß",
        bios: ["Meistens draußen.", "Fährt gern Zug.", ""]),
      Names(
        .arabic, given: "ليلى=layla عمر=omar سلمى=salma يوسف=yusuf نور=nour كريم=karim هدى=huda",
        family: "النجار الخطيب حداد منصور صباغ", bios: ["أحب القهوة والكتب.", ""]),
      Names(
        .hindi, given: "आरव=aarav दीया=diya कबीर=kabir मीरा=meera रोहन=rohan तारा=tara ईशा=isha",
        family: "जोशी माथुर नायर सेठी वर्मा", bios: ["चाय और किताबें।", ""]),
    ]
    return (0..<Traffic.communityCount).map { $0 % 3 == 1 ? others[$0 / 3] : english }
  }()

  private let number: Int
  /// Beside real users, a handle must not be one of theirs: posts mention it.
  private let handleSuffix: String

  /// `user` is at least 1.
  init(_ user: UserID) {
    number = SimulatedUsers.number(of: user)
    handleSuffix = SimulatedUsers(containing: user) == .low ? "" : "_sim"
  }

  private var names: Names { Self.communities[(number - 1) % Traffic.communityCount] }
  private var given: (written: String, handle: String) { names.given[number % names.given.count] }

  var language: Sentences { names.language }
  var handle: String { "\(given.handle)\(number)\(handleSuffix)" }

  var profile: [ProfileField: String] {
    let family = names.family[number % names.family.count]
    let name = language.space.isEmpty ? "\(family) \(given.written)" : "\(given.written) \(family)"
    return [.name: name, .handle: handle, .bio: names.bios[number % names.bios.count], .picture: picture]
  }

  /// A small drawing of hills under a sun, so that the page needs no other server. Every third person has none.
  private var picture: String {
    guard number % 3 != 0 else { return "" }
    let hue = number * 137 % 360
    return "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 40 40'>"
      + "<path d='M0 0h40v40H0z' fill='hsl(\(hue) 70%25 78%25)'/>"
      + "<circle cx='\(10 + number % 21)' cy='14' r='6' fill='white'/>"
      + "<path d='M0 32L\(8 + number % 17) 19l16 13 9-6v14H0z' fill='hsl(\(hue + 40) 45%25 38%25)'/></svg>"
  }
}
