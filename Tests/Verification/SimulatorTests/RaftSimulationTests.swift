import Simulator
import Testing

private let batch = SimulationBatch<RaftSimulation>(
  variable: "RAFT_SEED", test: "quorumKeepsItsPromisesWhateverHappens", seeds: 300)

/// Broken promises of the disk. `scripts/simulate --flaws` breaks the quorum's own rules.
private let plantedFlaws: [RaftFlaw] = [
  RaftFlaw(ofMachines: "flush does nothing", noticedBy: ["R4", "R5"]) { $0.diskFaults.insert(.flushesNothing) },
  RaftFlaw(ofMachines: "a crash loses the vote", noticedBy: ["R1", "R2"]) { $0.diskFaults.insert(.forgetsVote) },
]

/// Goal: crashes, losses, partitions, pauses and snapshots never break the rules R1 to R16 (`RaftInvariants`). Method:
/// random histories, checked after every step. In the whole batch, each kind of event must have happened.
@Test func quorumKeepsItsPromisesWhateverHappens() { batch.keepsItsPromises() }

/// Goal: the same seed always gives the same history. Method: compares the trace hashes of two runs.
@Test func sameSeedSameQuorumHistory() { batch.repeatsItself() }

/// Goal: the simulation finds broken promises of the disk. Method: each flaw must break one of its invariants within 300 seeds.
/// Without flaws, the same seeds break none (`quorumKeepsItsPromisesWhateverHappens`).
@Test func plantedQuorumFlawIsFound() { for flaw in plantedFlaws { batch.finds(flaw, within: 300) } }
