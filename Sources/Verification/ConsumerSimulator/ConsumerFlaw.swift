import Simulator
import Sinks

package typealias ConsumerFlaw = SimulatedFlaw<ConsumerWorld>

extension ConsumerSimulation: FlawedSimulation {
  package static let flaws = [
    ConsumerFlaw("an offset is committed before its results", noticedBy: ["C3"]) { $0.sink = .searchIndex },
    ConsumerFlaw("a former owner may write", noticedBy: ["C3", "C5"]) { $0.sink = .analytics },
    ConsumerFlaw("a new owner forgets which events were applied", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("applied events are forgotten after a minute", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("results are not compared with their log", noticedBy: ["C2", "C3"]) { $0.sink = .notifications },
    ConsumerFlaw("lost records are taken for gaps", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("a deleted account stays in one table", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("events are counted when they arrive", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("a late event undoes a newer one", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("a deletion that comes first is forgotten", noticedBy: ["C3"]) { $0.sink = .searchIndex },
  ]
}

extension DatabaseSimulation: FlawedSimulation {
  /// Only the files keep ids for each partition.
  package static let flaws =
    ConsumerSimulation.flaws.filter { !$0.name.contains("applied") } + [
      ConsumerFlaw("changes of one row share a statement", noticedBy: ["C1", "C3"]) { $0.sink = .timeline },
      ConsumerFlaw("a lost commit is not noticed", noticedBy: ["C3"]) { $0.sink = .analytics },
      ConsumerFlaw("the ids of late events are not looked up", noticedBy: ["C3"]) { $0.sink = .analytics },
    ]
}
