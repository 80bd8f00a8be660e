import Primitives
import Testing

/// Arithmetic with numbers from outside never traps or wraps around.
@Suite struct ClampedArithmeticTests {
  @Test(arguments: [Int64.min, -1, 0, 1, .max], [Int64.min, -1, 0, 1, .max])
  func isTheNearestNumberThatFits(_ a: Int64, _ b: Int64) {
    #expect(a.adding(clamping: b) == Int64(clamping: Int128(a) + Int128(b)))
    #expect(a.subtracting(clamping: b) == Int64(clamping: Int128(a) - Int128(b)))
    #expect(a.multiplied(clamping: b) == Int64(clamping: Int128(a) * Int128(b)))
  }

  @Test func unsignedNumbersEndAtZero() {
    #expect(UInt8(3).subtracting(clamping: 5) == 0)
    #expect(UInt8(250).adding(clamping: 9) == 255)
    #expect(UInt8(100).multiplied(clamping: 3) == 255)
  }

  @Test func offsetsEpochsAndTimesKeepTheirOrder() {
    #expect(Offset(.max) + 1 == Offset(.max))
    #expect(Offset(.min) - Offset(1) == .min)
    #expect(LeaderEpoch(.max).next == LeaderEpoch(.max))
    #expect(Instant.zero + .milliseconds(.max) == .distantFuture)
    #expect(TimeSpan.seconds(.max) > .seconds(1))
    #expect(TimeSpan.seconds(-5) * .max < .zero)
    #expect(Instant.milliseconds(.max) - Instant.milliseconds(.min) > .zero)
    #expect(Instant.milliseconds(.min) - TimeSpan.seconds(1) < .zero)
  }
}
