import JSON
import Sinks
import Social

/// The position of a stream: the next offset of every partition, as `120.118.121-400.402.399-88`. All gateways
/// understand it, so a browser can continue at another one.
package struct StreamPosition: Equatable, Sendable {
  /// By partition number.
  package var next: [Int64]

  package init(next: [Int64]) { self.next = next }

  /// How far the timeline's results are.
  package init(_ progress: [PartitionName: SocialReader.Progress], _ partitions: PartitionNumbers) {
    next = partitions.names.map { progress[$0]?.next ?? ($0.topic == .userActions ? 0 : .max) }
  }

  /// Nil if the text is not a valid position for these partitions.
  package init?(_ text: String, _ partitions: PartitionNumbers) {
    let topics = text.split(separator: "-", omittingEmptySubsequences: false)
    guard topics.count == SocialTopic.allCases.count else { return nil }
    next = []
    for (topic, offsets) in zip(SocialTopic.allCases, topics) {
      let offsets = offsets.split(separator: ".", omittingEmptySubsequences: false)
      guard offsets.count == partitions.names.filter({ $0.topic == topic }).count else { return nil }
      for text in offsets {
        guard let offset = Int64(text), offset >= 0, text.first != "+" else { return nil }
        next.append(offset)
      }
    }
  }

  /// Whether the text is a position for any numbers of partitions, such as those before `repartition`.
  package static func isAny(_ text: String) -> Bool { text.wholeMatch(of: /[0-9.]+-[0-9.]+-[0-9.]+/) != nil }

  package func write(_ partitions: PartitionNumbers, to bytes: inout [UInt8]) {
    for (number, offset) in next.enumerated() {
      if number > 0 {
        let isSameTopic = partitions.names[number].partition > 0
        bytes.append(isSameTopic ? UInt8(ascii: ".") : UInt8(ascii: "-"))
      }
      JSONWriter.write(offset, to: &bytes)
    }
  }
}
