#if LIBFUZZER
  import Foundation
  import HostileBytes

  private func variable(_ name: String) -> String? { ProcessInfo.processInfo.environment[name] }

  /// The target that `HOSTILE_TARGET` names. It reads libFuzzer's inputs; see `scripts/fuzz`.
  private let target = HostileTarget.named(variable("HOSTILE_TARGET") ?? "") ?? .all[0]

  /// Runs before libFuzzer starts, which would take an exit for a crash. Lists the targets, or writes real inputs to
  /// the folder that `HOSTILE_SEEDS` names.
  @_cdecl("LLVMFuzzerInitialize")
  public func initialize(_: UnsafeMutableRawPointer?, _: UnsafeMutableRawPointer?) -> Int32 {
    guard let name = variable("HOSTILE_TARGET"), HostileTarget.named(name) != nil else {
      print(HostileTarget.all.map(\.name).joined(separator: " "))
      exit(variable("HOSTILE_TARGET") == "list" ? 0 : 2)
    }
    guard let folder = variable("HOSTILE_SEEDS") else { return 0 }
    do {
      for (number, seed) in try target.seeds().enumerated() {
        try Data(seed.bytes).write(to: URL(fileURLWithPath: folder).appendingPathComponent("seed-\(number)"))
      }
      exit(0)
    } catch {
      print("no real input to start from: \(error)")
      exit(2)
    }
  }

  @_cdecl("LLVMFuzzerTestOneInput")
  public func readOneInput(_ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    target.read(Array(UnsafeBufferPointer(start: bytes, count: count)))
    return 0
  }
#endif
