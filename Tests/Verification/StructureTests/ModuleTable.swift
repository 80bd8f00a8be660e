/// The targets in Package.swift and their allowed imports, parsed from its text without a build.
struct ModuleTable {
  struct Module: Equatable {
    enum Kind: String { case library, executable, tests, system, c }
    var name: String
    var kind: Kind
    var dependencies: [String]
  }

  var modules: [Module] = []

  func module(_ name: String) -> Module? { modules.first { $0.name == name } }

  /// The modules that it may import. Tests may also import their transitive dependencies.
  func allowedImports(of module: Module) -> Set<String> {
    guard module.kind == .tests else { return Set(module.dependencies) }
    var found: Set<String> = []
    var pending = module.dependencies
    while let name = pending.popLast() {
      if found.insert(name).inserted { pending += self.module(name)?.dependencies ?? [] }
    }
    return found
  }

  init(packageText: String) {
    let text = Array(SourceText.withoutComments(packageText))
    let forms: [(opening: String, kind: Module.Kind)] = [
      ("library(\"", .library), ("tests(\"", .tests), ("system(\"", .system), (".executableTarget(", .executable),
      (".target(name:\"", .c),
    ]
    var position = 0
    while position < text.count {
      guard let form = forms.first(where: { Self.has($0.opening, in: text, at: position) }),
        position == 0 || !text[position - 1].isLetter
      else {
        position += 1
        continue
      }
      let open = text[position...].firstIndex(of: "(") ?? position
      let end = Self.closing(text, from: open)
      let call = text[open..<end]
      if let name = Self.strings(in: call).first {
        var dependencies: [String] = []
        if form.kind != .system, let bracket = call.firstIndex(of: "[") {
          dependencies = Self.strings(in: text[bracket..<Self.closing(text, from: bracket)])
        }
        modules.append(Module(name: name, kind: form.kind, dependencies: dependencies))
      }
      position = end
    }
  }

  /// Whether this opening begins at `start`. Spaces and line breaks inside it do not count.
  private static func has(_ opening: String, in text: [Character], at start: Int) -> Bool {
    guard text[start] == opening.first else { return false }
    var index = start
    for character in opening {
      while index < text.count, text[index].isWhitespace { index += 1 }
      guard index < text.count, text[index] == character else { return false }
      index += 1
    }
    return true
  }

  /// The position after the closing bracket of the one at `start`.
  private static func closing(_ text: [Character], from start: Int) -> Int {
    var depth = 0
    var inString = false
    for index in start..<text.count {
      switch text[index] {
      case "\"": inString.toggle()
      case "(", "[": if !inString { depth += 1 }
      case ")", "]":
        if !inString { depth -= 1 }
        if depth == 0 { return index + 1 }
      default: break
      }
    }
    return text.count
  }

  private static func strings(in text: ArraySlice<Character>) -> [String] {
    let parts = text.split(separator: "\"", omittingEmptySubsequences: false)
    return parts.enumerated().filter { $0.offset % 2 == 1 }.map { String($0.element) }
  }
}
