import Simulator
import Testing

private let batch = SimulationBatch<NodeSimulation>(variable: "NODE_SEED", test: "nodesKeepTheirPromises", seeds: 60)

/// Goal: three nodes with the shipped code keep their promises to producers, consumers, groups and administrators. They
/// do so despite killed processes, lost page caches and disks, full and failing disks, network faults, pauses and wrong
/// clocks. Afterwards the cluster recovers completely. Method: random histories on simulated machines, checked after
/// each turn, and at the end by the checker for real clusters. In the whole batch, each kind of event must have
/// happened. `scripts/simulate` runs more seeds, and rules that are broken on purpose.
@Test func nodesKeepTheirPromises() { batch.keepsItsPromises() }

/// Goal: the same seed always gives the same history, even if the order of dictionaries differs. Method: compares the
/// trace hashes of two runs. Different seeds must give different hashes.
@Test func sameSeedSameNodeHistory() { batch.repeatsItself() }
