import Broker

/// The clients and invariants of a feature. `WorldHistory` calls these functions in the order in which they stand here.
///
/// All but `look` may run the world. A workload reports a broken promise to `NodeStorm.invariants`, or throws a
/// `Violation`. It needs to know no accident: to its clients each one is an outage.
protocol Workload: AnyObject {
  /// The cluster runs, and has had no accident yet.
  func begin() throws
  /// Does work that blocks, such as a command, when the accidents have begun.
  func work() throws
  /// Checks a running node, many times a second.
  func look(at node: Node, _ index: Int)
  /// Ends its own faults and orders, because the operator is about to do a `OperatorAction`.
  func calmDown() throws
  /// Takes them up again.
  func goOn()
  /// The last moment with accidents. Writers stop here, so that the replicas can become equal.
  func endAccidents() throws
  /// Does what the cluster needs to become healthy.
  func recover() throws
  /// The cluster is healthy, and clients must be able to finish their work.
  func finish() throws
  /// The logs have been judged and the clients have ended, so it may delete topics or move to another cluster.
  func conclude() throws
  func count(into counters: inout WorldCounters)
}

extension Workload {
  func begin() {}
  func work() {}
  func look(at node: Node, _ index: Int) {}
  func calmDown() {}
  func goOn() {}
  func endAccidents() {}
  func recover() {}
  func finish() {}
  func conclude() {}
  func count(into counters: inout WorldCounters) {}
}

/// A broken promise. The text begins with its invariant: "M3: …".
struct Violation: Error {
  var text: String
}

/// The counters of all workloads.
package struct WorldCounters: SimulationCounters {
  package var nodes = NodeCounters()
  package var growth = GrowthCounters()
  package var bucket = BucketCounters()
  package var mirror = RegionCounters()
  package var rights = RightsCounters()
  package var eraser = EraserCounters()
  package var power = PowerCounters()
  package var queues = QueueCounters()

  package init() {}
}
