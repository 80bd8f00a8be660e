import CommandLineTool
import Primitives
import RecordInspection

/// The response of `/api/v1/topics/{name}/messages`.
struct MessagesAnswer: Encodable {
  struct Header: Encodable {
    var key: String
    var value: String?
  }

  /// Where to continue the search for older messages.
  struct Older: Encodable {
    var partition: Int32
    var before: Int64
  }

  /// Where to continue the search for newer messages.
  struct Newer: Encodable {
    var partition: Int32
    var offset: Int64
  }

  /// A partition that could not be read.
  struct PartitionError: Encodable {
    var partition: Int32
    var message: String
  }

  /// Records that might meet the filter if they could be decoded, and the reason of one.
  struct Undecodable: Encodable {
    var count: Int
    var reason: String
  }

  /// What a key or value was decoded with.
  struct Schema: Encodable {
    var format: String
    var id: UInt32?
    var guid: String?
    var warning: String?

    init(_ decoded: Decoding.Decoded) {
      (format, warning) = (decoded.format, decoded.warning)
      switch decoded.schema {
      case .number(let number): id = number
      case .guid(let text): guid = text
      }
    }
  }

  struct Message: Encodable {
    var partition: Int32
    var offset: Int64
    /// −1 if it has none.
    var timestamp: Int64
    /// Absent if there is none.
    var key: String?
    var value: String?
    var headers: [Header]
    var keyEncoding: String
    var valueEncoding: String
    var keySchema: Schema?
    var valueSchema: Schema?
    /// Why it was not decoded.
    var keyError: String?
    var valueError: String?
    /// Whether key or value was cut.
    var truncated: Bool

    init(_ inspected: InspectedRecord, valueMax: Int) {
      let record = inspected.readable
      partition = record.partition ?? -1
      offset = record.offset
      timestamp = record.timestamp ?? -1
      (keySchema, valueSchema) = (inspected.key.decoded.map(Schema.init), inspected.value.decoded.map(Schema.init))
      (keyError, valueError) = (inspected.key.failure, inspected.value.failure)
      (key, keyEncoding) = Self.text(record.key, max: valueMax, isBinary: inspected.key.failure != nil)
      (value, valueEncoding) = Self.text(record.value, max: valueMax, isBinary: inspected.value.failure != nil)
      truncated = (record.value?.count ?? 0) > valueMax || (record.key?.count ?? 0) > valueMax
      headers = record.headers.prefix(100).map { header in
        Header(key: Self.text(header.name, max: 256).0 ?? "", value: Self.text(header.value, max: 4096).0)
      }
    }

    /// About its size in the response.
    var bytes: Int {
      let texts: [String?] = [key, value] + headers.flatMap { [$0.key, $0.value] }
      return texts.reduce(200) { $0 + ($1?.utf8.count ?? 0) }
    }

    /// Returns UTF-8 unchanged, and anything else as base64.
    static func text(_ bytes: [UInt8]?, max: Int, isBinary: Bool = false) -> (String?, String) {
      guard let bytes else { return (nil, "utf8") }
      let part = bytes.prefix(max)
      // The cut may be inside a character with several bytes.
      for back in 0...(bytes.count > max ? 3 : 0) where !isBinary {
        if let text = String(validating: part.dropLast(back), as: UTF8.self) { return (text, "utf8") }
      }
      return (Base64.text(part), "base64")
    }
  }

  var messages: [Message] = []
  /// The number of records that were checked.
  var scanned = 0
  /// The number of offsets that further requests would check.
  var remaining: Int64 = 0
  /// False if a limit or a partition without a leader ended the search early.
  var complete = true
  /// The partitions that have more messages, in the direction of the search. The other one is absent.
  var older: [Older]?
  var newer: [Newer]?
  var errors: [PartitionError] = []
  var undecodable: Undecodable?

  /// Removes the last messages if the text has more than `bytes` bytes.
  mutating func cap(_ bytes: Int) {
    var left = bytes
    for (index, message) in messages.enumerated() {
      left -= message.bytes
      guard left < 0 else { continue }
      messages.removeLast(messages.count - index)
      complete = false
      return
    }
  }
}
