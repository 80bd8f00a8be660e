import KafkaVectors
import Primitives
import Testing

@testable import Security

@Suite struct QuotaTests {
  /// The expected waits are from Apache Kafka's own rates (`Tests/Vectors/security/SecurityVectors.java`).
  @Test func makesPeopleWaitAsLongAsKafkaDoes() throws {
    for row in try VectorFiles.rows("security/quotas.ndjson") {
      let limit = try #require(row["limit"] as? Double)
      var meter = QuotaMeter()
      for (index, step) in try #require(row["rows"] as? [[Int]]).enumerated() {
        let wait = meter.record(Double(step[1]), limit: limit, at: 1_700_000_000_000 + Int64(step[0]))
        #expect(wait == step[2], "step \(index) of limit \(limit): \(step)")
      }
    }
  }

  /// A client that always waits as long as requested keeps to the limit.
  @Test func waitingKeepsTheRate() {
    var meter = QuotaMeter()
    var now: Int64 = 0
    var sent = 0.0
    while now < 600_000 {
      sent += 70_000
      now += 1 + meter.record(70_000, limit: 100_000, at: now)
    }
    let rate = sent / Double(now) * 1000
    #expect((95_000...105_000).contains(rate), "\(rate) a second")
  }

  /// The example from Kafka's `TokenBucket`: 5 a second, at most 500 at once. After 560, the client waits 12 seconds.
  @Test func anOverdrawnBucketRefills() {
    var bucket = TokenBucket()
    bucket.refill(5, most: 500, at: .milliseconds(1000))
    #expect(bucket.wait(5) == 0)
    bucket.take(560)
    #expect(bucket.wait(5) == 12_000)
    bucket.refill(5, most: 500, at: .milliseconds(12_500))
    #expect(bucket.wait(5) == 500)
    bucket.refill(5, most: 500, at: .milliseconds(13_000))
    #expect(bucket.wait(5) == 0)
    bucket.refill(5, most: 500, at: .milliseconds(1_000_000))
    bucket.take(501)
    #expect(bucket.wait(5) == 200)
  }

  /// A rate may be any positive number, because it comes from requests.
  @Test(arguments: [Double.leastNonzeroMagnitude, .greatestFiniteMagnitude, .infinity])
  func anyRateMakesSomeWait(_ rate: Double) {
    var bucket = TokenBucket()
    for second in 0..<3 {
      bucket.refill(rate, most: rate * 11, at: .milliseconds(Int64(second) * 1000))
      bucket.take(1)
      #expect((0...86_400_000).contains(bucket.wait(rate)))
    }
  }
}
