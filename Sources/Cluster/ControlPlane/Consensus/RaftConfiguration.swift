import Primitives

/// The quorum's times and sizes. Names follow Kafka's `controller.quorum.*`.
public struct RaftConfiguration: Hashable, Sendable {
  /// `controller.quorum.election.timeout.ms`: a voter without a leader waits between one and two times as long.
  public var electionTimeout: TimeSpan
  /// `controller.quorum.fetch.timeout.ms`: a follower without a successful fetch for this long starts an election. A
  /// leader resigns if a majority has not fetched for 1.5 times as long.
  public var fetchTimeout: TimeSpan
  /// `controller.quorum.election.backoff.max.ms`: the longest wait after a lost election.
  public var electionBackoffMax: TimeSpan
  /// `controller.quorum.request.timeout.ms`: a request without a response fails after this time.
  public var requestTimeout: TimeSpan
  /// The pause before a failed request is sent again. No setting changes it.
  public var retryBackoff: TimeSpan = .milliseconds(20)
  /// How long the leader may delay the response to a Fetch while it has no news. At most half the fetch timeout.
  public var fetchMaxWait: TimeSpan = .milliseconds(500)
  /// The most bytes of records in a Fetch response, and of a snapshot in a FetchSnapshot response.
  public var fetchMaxBytes: Int = 8 << 20
  /// The longest random delay before a follower that lost its leader asks for pre-votes: after the fetch timeout, or
  /// after it learns that the leader's process is gone. It makes it less likely that several followers start elections
  /// at the same moment and split the votes.
  public var leaderGoneJitter: TimeSpan = .milliseconds(8)
  /// `streamsocial.founding.wait.ms`: how long a single voter with a new disk listens for an existing cluster.
  public var foundingWait: TimeSpan = .zero
  /// An offset that was committed before this start. An incomplete voter supports no candidate whose log ends below it.
  package var knownCommitted: Offset = .zero

  public init(
    electionTimeout: TimeSpan, fetchTimeout: TimeSpan, electionBackoffMax: TimeSpan, requestTimeout: TimeSpan
  ) {
    (self.electionTimeout, self.fetchTimeout) = (electionTimeout, fetchTimeout)
    (self.electionBackoffMax, self.requestTimeout) = (electionBackoffMax, requestTimeout)
  }
}
