import Primitives

package typealias RaftFlaw = SimulatedFlaw<RaftWorld>

extension RaftSimulation: FlawedSimulation {
  package static let flaws = [
    RaftFlaw("votes are sent before they are durable", noticedBy: ["R11"]),
    RaftFlaw("a voter votes twice in an epoch", noticedBy: ["R1", "R2"]),
    RaftFlaw("candidates with older logs get votes", noticedBy: ["R4", "R5", "R7"]),
    RaftFlaw("older records are committed alone", noticedBy: ["R3", "R4", "R5"]),
    RaftFlaw("committed metadata is truncated", noticedBy: ["R4", "R7"]),
    RaftFlaw("metadata logs are not compared", noticedBy: ["R4", "R6", "R10", "R13"]),
    RaftFlaw("elections begin without a pre-vote", noticedBy: ["R14"]),
    RaftFlaw("a leader without followers does not resign", noticedBy: ["R15"]),
    RaftFlaw("a voter with a new disk votes", noticedBy: ["R1", "R4", "R5", "R7", "R10"]) {
      $0.replace(.loseDisk, every: 500)
    },
    RaftFlaw("a voter believes what requests claim about their sender", noticedBy: ["R16"]) {
      $0.replace(.forge, every: 200)
    },
    RaftFlaw("voters change before the last change is committed", noticedBy: ["R1", "R4", "R5", "R7", "R8"]) {
      $0.changeVoters(every: 20)
    },
    RaftFlaw("truncated voters stay", noticedBy: ["R1", "R4", "R5", "R7", "R8", "R12"]) {
      $0.changeVoters(every: 20)
      $0.replace(.partition, every: 300)
    },
  ]
}

extension RaftWorld {
  mutating func changeVoters(every mean: Int64) {
    (voters, observers, changesVoters) = (max(3, voters), 3, true)
    replace(.changeVoters, every: mean)
  }

  fileprivate mutating func replace(_ kind: RaftDisturbanceKind, every mean: Int64) {
    disturbances.removeAll { $0.kind == kind }
    disturbances.append((kind, .milliseconds(mean)))
  }
}
