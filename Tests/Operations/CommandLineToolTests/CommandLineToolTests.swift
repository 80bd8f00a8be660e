import CommandLineTool
import Primitives
import Testing

private let port = Option.integer("port", short: "p", in: 1...65535, default: 9092, help: "First port")
  .alsoCalled("--first-port", "-P")
private let engine = Option.choice("engine", ["embedded", "kafka"], default: "embedded", help: "Which brokers")
private let properties = Option.repeated("broker-property", "K=V", kind: .keyValue, help: "A line of configuration")
private let detach = Option.flag("detach", help: "Return at once")

private let quiet = Option.flag("quiet", short: "q", help: "Say nothing")
private let end = Option.flag("end", short: "e", help: "Stop at the end")

private let root = Command(
  "tool", summary: "a tool", examples: [],
  subcommands: [
    Command(
      "up", aliases: ["run"], summary: "Start",
      options: [port.spec, engine.spec, properties.spec, detach.spec, quiet.spec, end.spec],
      examples: [Example("tool up", "starts")]),
    Command(
      "topics", summary: "Topics", examples: [],
      subcommands: [
        Command(
          "create", summary: "Create", positionals: [Positional("NAME", help: "The topic", aliases: ["--topic", "-t"])],
          options: [port.spec],
          examples: [Example("tool topics create posts", "creates posts")])
      ]),
  ])

private func arguments(_ words: String...) throws -> Arguments {
  guard case .run(_, let arguments) = try Parser.parse(words, root: root) else {
    throw UsageError("help instead of a run")
  }
  return arguments
}

@Test func valuesAreParsedInEverySpelling() throws {
  for words in [
    ["up", "--port", "5000"], ["up", "--port=5000"], ["up", "-p", "5000"], ["up", "-p5000"], ["run", "-qp5000"],
    ["up", "--first-port=5000"], ["up", "-P5000"], ["--up", "-P", "5000"],
  ] {
    guard case .run(_, let given) = try Parser.parse(words, root: root) else { throw UsageError("help") }
    #expect(given[port] == 5000)
    #expect(given.has(port))
  }
  let given = try arguments("up", "--broker-property", "a=1", "--broker-property", "b=2=3", "--detach")
  #expect(given[properties] == ["a=1", "b=2=3"])
  #expect(given[detach])
  #expect(given[engine] == "embedded")
  #expect(!given.has(engine))
}

@Test func flagsCanBeCombined() throws {
  let given = try arguments("up", "-eq")
  #expect(given[quiet] && given[end])
  #expect(throws: UsageError.self) { try arguments("up", "-ex") }
}

@Test func positionalsMixWithOptionsAndEndAtTheDoubleDash() throws {
  #expect(try arguments("topics", "create", "--port", "1", "posts").positionals == ["posts"])
  #expect(try arguments("topics", "create", "--", "--help").positionals == ["--help"])
}

/// Many people are used to `kafka-topics.sh --create --topic posts` and `kcat -t posts`.
@Test(arguments: [
  ["topics", "--create", "--topic", "posts"], ["topics", "create", "--topic=posts"], ["topics", "create", "-t", "posts"],
])
func theFirstArgumentMayBeNamed(words: [String]) throws {
  guard case .run(_, let given) = try Parser.parse(words, root: root) else { throw UsageError("help") }
  #expect(given.positionals == ["posts"])
}

/// The error names each mistake, and suggests the right word for a typo.
@Test(arguments: [
  (["up", "--prot", "5"], "unknown option: --prot. Did you mean --port?"),
  (["topcs"], "unknown command: topcs. Did you mean topics?"),
  (["topics", "creat", "x"], "unknown command: topics creat. Did you mean create?"),
  (["topics", "up"], "unknown command: topics up. Did you mean tool up?"),
  (["up", "--port", "0"], "--port must be between 1 and 65535; got “0”"),
  (["up", "--port", "99999999999999999999"], "--port must be a whole number; got “99999999999999999999”"),
  (["up", "--port"], "--port needs a value: N"),
  (["up", "--engine", "kafak"], "--engine must be one of embedded, kafka; got “kafak”. Did you mean kafka?"),
  (["up", "--broker-property", "=x"], "--broker-property must have the form name=value; got “=x”"),
  (["up", "--detach=yes"], "--detach takes no value"),
  (["up", "--port", "1", "--port", "2"], "--port was given twice"),
  (["--topcs"], "unknown option: --topcs"),
  (["topics", "create"], "missing: NAME"),
  (["topics", "create", "--topic"], "unknown option: --topic"),
  (["topics", "create", "a", "b"], "unexpected: b"),
])
func mistakesAreNamed(words: [String], message: String) {
  #expect(throws: UsageError.self) { try Parser.parse(words, root: root) }
  do { _ = try Parser.parse(words, root: root) } catch { #expect(error.description == message) }
}

@Test func helpIsReachedFromEverywhere() throws {
  for words in [
    [], ["--help"], ["topics"], ["topics", "-h"], ["topics", "create", "--help"], ["help", "topics", "create"],
  ] {
    guard case .help(let command, let path) = try Parser.parse(words, root: root) else {
      Issue.record("\(words) does not ask for help")
      continue
    }
    #expect(Help.text(for: command, path: path).hasPrefix(path.joined(separator: " ") + ": "))
    let typed = Help.text(for: command, path: path, program: "./tool")
    #expect(typed.hasPrefix("./tool") && !typed.contains(" tool "))
  }
}

@Test func tablesLineUp() {
  var table = Table(["NAME", ">LEADERS"])
  table.add(["user-actions", "3"])
  table.add(["x", "12"])
  #expect(table.rendered() == "NAME          LEADERS\nuser-actions        3\nx                  12")
}

@Test func numbersReadWell() {
  #expect(Text.number(10) == "10")
  #expect(Text.number(0.25) == "0.25")
  #expect(Text.fixed(-1.05, 1) == "-1.1")
  #expect(Text.fixed(2, 0) == "2")
  #expect(Text.grouped(1_234_567) == "1,234,567")
  #expect(Text.grouped(-12) == "-12")
}

/// The examples of RFC 4648, and bytes that are not text.
@Test func base64IsReadAndWritten() {
  for (text, coded) in [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foobar", "Zm9vYmFy")] {
    #expect(Base64.text(text.utf8) == coded)
    #expect(Base64.bytes(coded) == Array(text.utf8))
  }
  let all = (0...255).map { UInt8($0) }
  #expect(Base64.bytes(Base64.text(all)) == all)
  #expect(Base64.bytes("Zm9*") == nil)
}

@Test func completionKnowsEveryCommandAndOption() throws {
  for shell in Completion.shells {
    let script = try #require(Completion.script(for: root, shell: shell))
    for word in ["topics", "create", "port", "engine"] { #expect(script.contains(word), "\(shell): \(word)") }
  }
}
