import ClusterHost
import KafkaClient
import Synchronization

/// Records events that the demo did not plan: a user kills a broker, or a broker ends by itself. Also collects other
/// notes.
final class BrokerSurprises: Sendable {
  private struct State {
    var start: Moment?
    /// Brokers whose next end is planned.
    var expected: Set<Int32> = []
    var notes: [String] = []
    var isClosed = false
  }

  private let state = Mutex(State())

  func begin(at start: Moment) { state.withLock { $0.start = start } }

  /// Announces that the demo will now kill this broker.
  func expect(_ broker: Int32) { state.withLock { _ = $0.expected.insert(broker) } }

  func ended(_ broker: Int32, _ exit: ChildProcess.Exit) {
    state.withLock { state in
      guard !state.isClosed, state.expected.remove(broker) == nil else { return }
      let when = state.start.map { start in
        let seconds = MonotonicClock.nanoseconds.milliseconds(since: start) / 1000
        return "at \((seconds * 10).rounded() / 10) s"
      }
      let how = exit == .signal(9) ? "was killed" : "ended (\(exit))"
      state.notes.append("broker \(broker) \(how) \(when ?? "before the first event"), not by the demo")
    }
  }

  var haveHappened: Bool { state.withLock { !$0.notes.isEmpty } }

  /// Resumes paused brokers and starts stopped ones, so that everything can be checked.
  func mend(_ cluster: LocalCluster) async {
    for broker in cluster.brokerIDs {
      if cluster.processID(of: broker) == nil {
        do throws(ClusterError) {
          try await cluster.startBroker(broker)
          note("broker \(broker) was started again before the check")
        } catch {
          note("broker \(broker) could not be started before the check: \(error)")
        }
      } else if cluster.isPaused(broker) {
        do throws(ClusterError) {
          try cluster.resume(broker)
          note("broker \(broker) was paused, and resumed before the check")
        } catch {
          note("broker \(broker) could not be resumed before the check: \(error)")
        }
      }
    }
  }

  func note(_ text: String) { state.withLock { $0.notes.append(text) } }

  /// Returns all notes. After this, ends of brokers are no longer recorded.
  func close() -> [String] {
    state.withLock { state in
      state.isClosed = true
      return state.notes
    }
  }
}
