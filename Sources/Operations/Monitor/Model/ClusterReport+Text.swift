import CommandLineTool
import JSON
import Wire

extension ClusterReport: JSONConvertible {
  /// Whether nothing moves, and nothing is about to.
  package var isAtRest: Bool { balancing == "balanced" || balancing == "off" }

  /// The state of the moves, for people.
  package var sentence: String {
    switch balancing {
    case "off": return "Balancing is off."
    case "balanced": return "Balanced: nothing is moving."
    case "planning": return "Planning the next moves."
    case "waiting": return "Balancing waits, because \(obstacle)."
    default:
      let time =
        secondsLeft < 120
        ? "\(max(1, secondsLeft)) s"
        : secondsLeft < 7200 ? "\(secondsLeft / 60) minutes" : "\(secondsLeft / 3600) hours"
      let speed = bytesPerSecond > 0 ? " at \(Text.bytes(Double(bytesPerSecond)))/s" : ""
      return "\(Text.grouped(Int(movesDone))) of \(Text.grouped(Int(movesDone) + Int(movesLeft))) moves done, "
        + "\(Text.bytes(Double(bytesLeft))) to go\(speed), \(time) left."
        + (obstacle.isEmpty ? "" : " But \(obstacle).")
    }
  }

  /// The moves, without the nodes.
  package var json: JSON {
    [
      "state": balancing.json, "obstacle": obstacle.isEmpty ? .null : obstacle.json, "sentence": sentence.json,
      "moves_done": movesDone.json, "moves_left": movesLeft.json, "bytes_done": bytesDone.json,
      "bytes_left": bytesLeft.json, "bytes_per_second": bytesPerSecond.json, "seconds_left": secondsLeft.json,
      "moves": .array(moves.map(\.json)),
    ]
  }
}

extension ClusterReport.Move: JSONConvertible {
  package var json: JSON {
    [
      "topic": topic.json, "partition": partition.json, "from": from.json, "to": to.json, "bytes": bytes.json,
      "bytes_copied": bytesCopied.json,
    ]
  }
}

extension ClusterReport.Node: JSONConvertible {
  package var json: JSON {
    [
      "id": id.json, "state": standing.json, "live": isLive.json, "broker": isBroker.json,
      "controller": isController.json, "voter": isVoter.json, "active_controller": isActiveController.json,
      "host": host.json, "rack": rack.json, "replicas": replicas.json, "leaders": leaders.json,
      "replicas_behind": replicasBehind.json, "bytes": bytes.json, "bytes_per_second": bytesPerSecond.json,
      "disk_bytes": diskBytes.json, "free_bytes": freeBytes.json,
    ]
  }
}
