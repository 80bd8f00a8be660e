import Primitives
import Replication
import Testing

/// Three fsyncs in a row take these numbers of seconds on the leader and on its fastest follower.
@Test(arguments: [(12, 0, true), (9, 0, false), (24, 12, false), (60, 60, false), (60, 5, true)])
func onlyALeaderThatIsFarSlowerThanItsFollowerIsHung(leader: Int, follower: Int, isHung: Bool) {
  let partition = TopicIDPartition(TopicID(high: 1, low: 1), PartitionID(0))
  var detector = FsyncStallDetector()
  for end in Int64(0)..<3 {
    let wait = FsyncStallDetector.Wait(partition, durableEnd: Offset(end))
    for second in 0..<leader { detector.sample([(wait, second >= follower)]) }
    #expect(detector.isHung == isHung)
  }
  detector.sample([])
  #expect(!detector.isHung)
}
