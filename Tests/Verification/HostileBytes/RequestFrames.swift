import KafkaVectors
import Primitives
import Wire

/// Requests of clients and other nodes: each API in each version, with samples from Apache Kafka.
public enum RequestFrames {
  /// Whole frames with their size fields. `apis`: only these APIs.
  public static func seeds(of apis: Set<ApiKey>? = nil) throws -> [Seed] {
    var seeds: [Seed] = []
    for name in try VectorFiles.names("messages") where name.hasSuffix("Request.ndjson") {
      guard let type = allMessages[String(name.dropFirst(3).dropLast(7))] as? any RequestMessage.Type,
        apis?.contains(type.apiKey) ?? true
      else { continue }
      for row in try VectorFiles.rows("messages/\(name)") {
        guard let version = (row["version"] as? Int).flatMap({ Int16(exactly: $0) }), let hex = row["hex"] as? String
        else { continue }
        seeds.append(frame(type, version, body: VectorFiles.bytes(hex: hex)))
      }
    }
    return seeds
  }

  private static func frame(_ type: any RequestMessage.Type, _ version: Int16, body: [UInt8]) -> Seed {
    var frame: [UInt8] = [0, 0, 0, 0]
    RequestHeader(apiKey: type.apiKey, version: version, correlationId: 7, clientId: "hostile")
      .encode(flexible: type.isFlexible(version), into: &frame)
    let bodyStart = frame.count
    frame += body
    setFrameSize(&frame)
    let message = Seed(body) { _ = try type.decode($0, version: version) }
    // The size and the header are fields, too.
    let header = [Array(frame[..<4]), Array(frame[4..<6]), Array(frame[6..<8]), Array(frame[8..<bodyStart])]
    var seed = Seed(fields: header + message.fields)
    seed.rarelyChanged = Set(header.indices).union(message.rarelyChanged.map { $0 + header.count })
    return seed
  }

  /// Reads the frames of a stream like a listener. Stops at the first invalid one.
  static func each(in stream: [UInt8], _ handle: (any RequestMessage, RequestHeader) -> Void) {
    stream.withUnsafeBytes { bytes in
      var position = 0
      while bytes.count - position > 4 {
        // If the size is wrong, use all remaining bytes. Connections handle wrong sizes.
        let claimed = Int(Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: position, as: Int32.self)))
        let size = claimed > 0 && claimed <= bytes.count - position - 4 ? claimed : bytes.count - position - 4
        let frame = UnsafeRawBufferPointer(rebasing: bytes[position + 4..<position + 4 + size])
        position += 4 + size
        do throws(DecodeError) {
          let prefix = try RequestHeader.prefix(of: frame)
          guard let type = ApiKey(rawValue: prefix.apiKey)?.request else { continue }
          let (header, start) = try RequestHeader.decode(frame, flexible: type.isFlexible(prefix.apiVersion))
          handle(try type.decode(frame, version: header.apiVersion, from: start, ownsRecords: true), header)
        } catch {}
      }
    }
  }
}
