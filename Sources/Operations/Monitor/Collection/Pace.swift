/// Spreads work over rounds in a large cluster, so that watching it costs the brokers little.
///
/// Every broker is asked for its end offsets in every round, which also shows that it lives. Its disk, its metrics page
/// and its test events wait for its turn.
struct Pace: Sendable {
  /// The number of rounds from one turn of a broker to its next.
  let stride: Int

  init(brokers: Int) { stride = brokers > ClusterModel.fewBrokersMax ? 5 : 1 }

  /// The first two rounds ask all brokers, so that their rates are known at once.
  func isTurn(of broker: Int32, in round: Int) -> Bool { round <= 2 || (round + Int(broker)) % stride == 0 }
}
