import KafkaClient
import Primitives
import Records

/// The canary's requests on an open connection. They are neither retried nor batched, and return the broker's error
/// code. (librdkafka would retry by itself and hide errors.)
struct CanaryRequests: Sendable {
  let connection: BrokerConnection
  let topic: String

  /// Writes one record with acks=all; returns its offset.
  func write(_ token: Int64, to partition: Int32, wall: Int64, timeout: Duration) async throws(CanaryError) -> Int64 {
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: Self.value(token), timestamp: wall)
    let batch: [UInt8]
    do throws(RecordError) { batch = try builder.build() } catch { throw CanaryError(description: "\(error)") }
    do throws(BrokerError) {
      return try await connection.produce(batch, to: topic, partition, timeout: timeout)
    } catch {
      throw CanaryError(error)
    }
  }

  /// Reads the record at an offset and compares it.
  func read(_ token: Int64, from partition: Int32, offset: Int64, timeout: Duration) async throws(CanaryError) {
    let answer: FetchedPartition?
    do throws(BrokerError) {
      answer = try await connection.fetch(
        topic, [FetchPosition(partition: partition, offset: offset, maxBytes: 4_096)], maxBytes: 4_096,
        wait: .milliseconds(500), isolation: .readUncommitted, timeout: timeout
      ).first
    } catch {
      throw CanaryError(error)
    }
    if let code = answer?.error { throw CanaryError(.refused(code: code, message: "")) }
    guard let answer, !answer.batches.isEmpty else { throw .noAnswer }
    guard Self.holds(answer.batches, token, at: offset) else { throw .mismatch }
  }

  static func value(_ token: Int64) -> [UInt8] { Array("{\"canary\":\(token)}".utf8) }

  /// Whether the batches have a record with this value at this offset.
  static func holds(_ batches: [UInt8], _ token: Int64, at offset: Int64) -> Bool {
    batches.withUnsafeBytes { bytes in
      var position = 0
      do throws(RecordError) {
        while position < bytes.count {
          let rest = UnsafeRawBufferPointer(rebasing: bytes[position...])
          var records = try RecordIterator(batch: rest, maxDecompressedBytes: 1 << 20)
          while let record = try records.next() {
            if record.offset.rawValue == offset { return record.value.map { $0.elementsEqual(value(token)) } ?? false }
          }
          position += records.header.totalSize
        }
        return false
      } catch {
        return false
      }
    }
  }
}

extension CanaryError {
  init(_ error: BrokerError) {
    switch error {
    case .refused(code: .notLeaderOrFollower, _): self = .notLeader
    case .refused(let code, _): self.init(description: code.name, code: code)
    case .connectionRefused, .unreachable, .disconnected, .timedOut:
      self.init(description: error.brief, meansElsewhere: true)
    case .malformed, .unsupported, .cancelled: self.init(description: error.brief)
    }
  }
}
