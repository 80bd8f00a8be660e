#if !LIBFUZZER
  import Foundation
  import HostileBytes

  /// Reads or sends changed real bytes; see `usage`.
  private let usage = """
    usage: hostile-bytes all|TARGET [--count N] [--seed S]     read changed bytes
           hostile-bytes TARGET --input HEX                    read these once more
           hostile-bytes cluster --clients PORT,… --controllers PORT,… --topic NAME [--count N] [--seconds N] [--seed S]
           hostile-bytes send --port PORT --input HEX          send one frame once more
    targets: \(HostileTarget.all.map(\.name).joined(separator: " "))
    """

  private func option(_ name: String) -> String? {
    guard let index = CommandLine.arguments.firstIndex(of: "--\(name)") else { return nil }
    return CommandLine.arguments.dropFirst(index + 1).first
  }
  private func number(_ name: String, _ standard: Int) -> Int { option(name).flatMap { Int($0) } ?? standard }
  private func ports(_ name: String) -> [UInt16] {
    (option(name) ?? "").split(separator: ",").compactMap { UInt16($0) }
  }
  private func input() -> [UInt8]? {
    guard let digits = option("input")?.compactMap(\.hexDigitValue) else { return nil }
    return stride(from: 0, to: digits.count - 1, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
  }
  private func hex(_ bytes: [UInt8]) -> String { bytes.map { String(format: "%02x", $0) }.joined() }

  private func complain(_ text: String) -> Never {
    FileHandle.standardError.write(Data((text + "\n").utf8))
    exit(2)
  }

  @main struct Tool {
    static func main() {
      let seed = UInt64(clamping: number("seed", 1))
      switch CommandLine.arguments.dropFirst().first {
      case "cluster":
        let client = HostileClient(clientPorts: ports("clients"), controllerPorts: ports("controllers"), seed: seed)
        guard !client.clientPorts.isEmpty, let topic = option("topic") else { complain(usage) }
        let started = Date()
        do {
          let result = try client.attack(topic: topic, count: number("count", 200_000), seconds: number("seconds", 40))
          let apis = result.byApi.sorted { $0.key.rawValue < $1.key.rawValue }.map { "\($0.key.name) \($0.value)" }
          print(
            "sent \(result.sent) frames in \(Int(Date().timeIntervalSince(started))) s: \(result.answered) answered, "
              + "\(result.closed) closed, \(result.unanswered) left without an answer")
          print(apis.joined(separator: ", "))
          if let ended = result.ended {
            print("port \(ended.port) refuses connections. The last frames sent there, the newest last:")
            for frame in ended.frames { print("hostile-bytes send --port \(ended.port) --input \(hex(frame))") }
            exit(1)
          }
        } catch { complain("the cluster does not describe topic \(topic): \(error)") }
      case "send":
        guard let port = ports("port").first, let frame = input() else { complain(usage) }
        print(hex(HostileClient.ask(port, frame)))
      case let name?:
        let targets = HostileTarget.all.filter { name == "all" || name == $0.name }
        if targets.isEmpty { complain(usage) }
        for target in targets {
          LastInput.report(for: target.name)
          if let bytes = input() {
            target.read(bytes)
            print("\(target.name): read without harm")
          } else {
            let count = number("count", 10_000)
            let started = Date()
            do { try target.run(count: count, seed: seed) { _, input in LastInput.set(input) } } catch {
              complain("\(target.name): no real input to start from: \(error)")
            }
            print(
              "\(target.name): \(count) inputs of seed \(seed) in \(Int(Date().timeIntervalSince(started) * 1000)) ms")
          }
        }
      case nil: complain(usage)
      }
    }
  }
#endif
