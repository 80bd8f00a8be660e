import KafkaVectors
import Primitives
import Wire

extension HostileTarget {
  private static let types = allMessages.sorted { $0.key < $1.key }.map(\.value)

  /// Every message and stored record. An input has its number, its version and its body.
  static let messages = HostileTarget(
    name: "messages",
    seeds: {
      var seeds: [Seed] = []
      for folder in try VectorFiles.messageFolders() {
        for file in try VectorFiles.names(folder) where file != "framed.ndjson" {
          let stem = String(file.dropLast(7))
          let name = stem.first?.isNumber == true ? String(stem.dropFirst(3)) : stem
          guard let index = types.firstIndex(where: { $0.name == name }) else { continue }
          for row in try VectorFiles.rows("\(folder)/\(file)") {
            guard let version = row["version"] as? Int, let hex = row["hex"] as? String else { continue }
            let body = Seed(VectorFiles.bytes(hex: hex)) {
              _ = try types[index].decode($0, version: Int16(truncatingIfNeeded: version))
            }
            seeds.append(Seed(fields: [[UInt8(index)], [UInt8(version)]] + body.fields))
          }
        }
      }
      return seeds
    },
    read: { bytes in
      guard bytes.count >= 2 else { return }
      let type: any Message.Type = types[Int(bytes[0]) % types.count]
      readAndWrite(type, Int16(bytes[1]), Array(bytes[2...]))
    })

  /// Brokers forward requests, so whatever was read must be written and read again without a change.
  private static func readAndWrite<M: Message>(_: M.Type, _ version: Int16, _ bytes: [UInt8]) {
    guard let message = try? M.decode(bytes, version: version) else { return }
    let written = message.encoded(version: version)
    let again = try? M.decode(written, version: version)
    invariant(again?.encoded(version: version) == written, "\(M.name) v\(version) changes when it is passed on")
  }

  /// Requests with their headers.
  static let requests = HostileTarget(
    name: "requests", seeds: { try RequestFrames.seeds() },
    read: { bytes in
      RequestFrames.each(in: bytes) { request, header in
        _ = request.frame(version: header.apiVersion, correlationId: header.correlationId, clientId: header.clientId)
      }
    })
}
