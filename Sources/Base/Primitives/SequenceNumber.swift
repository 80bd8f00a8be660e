/// The sequence numbers of an idempotent producer's records. After 2³¹ − 1 they start at 0 again (KIP-98).
public enum SequenceNumber {
  @inlinable public static func adding(_ count: Int32, to sequence: Int32) -> Int32 { (sequence &+ count) & .max }
  @inlinable public static func subtracting(_ count: Int32, from sequence: Int32) -> Int32 {
    (sequence &- count) & .max
  }
}
