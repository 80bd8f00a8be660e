import CommandLineTool
import JSON

/// The tables of racks, controllers, mirrors and moves, for `status` and `top`. A heading that starts with `>` is right-aligned.
struct GrowthTable {
  var headings: [String]
  var rows: [(cells: [String], style: Terminal.Style?)]

  /// Nil for a few brokers, which have a line each.
  static func racks(_ model: ClusterModel, withRates: Bool) -> GrowthTable? {
    guard model.hasManyBrokers else { return nil }
    let rows = (model.racks ?? RackView.all(of: model.brokers)).map { rack -> ([String], Terminal.Style?) in
      let missing = model.brokers.filter { $0.rack == rack.name && !$0.serves }.map(\.id)
      let loads = [Text.grouped(rack.leaders), "\(rack.inSyncReplicas)/\(rack.replicas)"]
      let rate = withRates ? [TopScreen.figure(rack.eventsInPerSecond)] : []
      return (
        [rack.name ?? "(none)", "\(rack.serving)/\(rack.brokers.count)"] + loads + rate + [Phrase.ids(missing)],
        !missing.isEmpty ? .red : rack.inSyncReplicas < rack.replicas ? .yellow : nil
      )
    }
    return GrowthTable(
      headings: ["RACK", ">BROKERS", ">LEADERS", ">IN SYNC"] + (withRates ? [">EVENTS/S"] : []) + ["MISSING"],
      rows: rows)
  }

  static func controllers(_ model: ClusterModel) -> GrowthTable? {
    model.controllers.map { nodes in
      GrowthTable(
        headings: ["CONTROLLER", "STATE", "ROLE", "HOST"],
        rows: nodes.map {
          (["\($0.id)", $0.state, $0.isActive ? "active" : $0.role, $0.host ?? "-"], $0.isLive == false ? .red : nil)
        })
    }
  }

  static func mirrors(_ model: ClusterModel) -> GrowthTable? {
    guard let mirrors = model.mirrors else { return nil }
    let rows = mirrors.map { mirror -> ([String], Terminal.Style?) in
      let lag = mirror.lagMilliseconds.map { Phrase.time(Double($0)) } ?? "-"
      let topics = mirror.isCopying || mirror.topics > 0 ? "\(mirror.topics)" : "-"
      let cells = [mirror.name, mirror.state.uppercased(), lag, topics, mirror.source]
      return (cells, mirror.problem == nil ? nil : .red)
    }
    return GrowthTable(headings: ["MIRROR", "STATE", ">BEHIND", ">TOPICS", "SOURCE"], rows: rows)
  }

  /// The first few moves. Nil if there are none.
  static func moves(_ moves: MovesView) -> GrowthTable? {
    guard !moves.partitions.isEmpty else { return nil }
    let rows = moves.partitions.prefix(5).map { move -> ([String], Terminal.Style?) in
      let sizes = [move.bytesCopied, move.bytes].map { $0.map { Phrase.bytes(Double($0)) } ?? "?" }
      return (["\(move.topic)-\(move.partition)", Phrase.ids(move.from), Phrase.ids(move.to)] + sizes, nil)
    }
    return GrowthTable(headings: ["MOVING", "FROM", "TO", ">COPIED", ">SIZE"], rows: rows)
  }

  var text: String {
    var table = Table(headings)
    for row in rows { table.add(row.cells.map(Phrase.clean)) }
    return table.rendered()
  }

  func lines(width: Int) -> [TopText] {
    var table = TopTable(headings)
    for row in rows { table.add(row.cells, row.style) }
    return table.lines(width: width)
  }
}

extension StatusReport {
  /// The members of the JSON object about racks, controllers and moves.
  static func growthMembers(_ model: ClusterModel) -> [(String, JSON)] {
    let racks = (model.racks ?? []).map { rack -> JSON in
      [
        "name": rack.name.json, "brokers": rack.brokers.json, "serving": rack.serving.json,
        "leaders": rack.leaders.json, "replicas": rack.replicas.json,
      ]
    }
    let controllers = (model.controllers ?? []).map { node -> JSON in
      ["id": node.id.json, "state": node.state.json, "voter": node.isVoter.json, "host": node.host.json]
    }
    let moves = model.moves.map { moves -> JSON in
      let partitions = moves.partitions.map { move -> JSON in
        [
          "topic": move.topic.json, "partition": move.partition.json, "from": move.from.json, "to": move.to.json,
          "bytes": move.bytes.json, "bytes_copied": move.bytesCopied.json,
        ]
      }
      return [
        "sentence": moves.sentence.json, "moves_done": moves.done.json, "moves_left": moves.left.json,
        "bytes_left": moves.bytesLeft.json, "seconds_left": moves.timeLeft.map { $0 / 1_000 }.json,
        "moves": partitions.json,
      ]
    }
    return [
      ("racks", racks.json), ("rack_failures_tolerated", model.tolerance.racks.json),
      ("voters", model.controller.voters.map(\.id).json), ("controllers", controllers.json), ("moves", moves ?? .null),
    ]
  }

  /// The members about mirrors, and about topics with too few replicas.
  static func copyMembers(_ model: ClusterModel) -> [(String, JSON)] {
    let mirrors = (model.mirrors ?? []).map { mirror -> JSON in
      [
        "name": mirror.name.json, "source": mirror.source.json, "state": mirror.state.json,
        "lag_ms": mirror.lagMilliseconds.json, "troubles": mirror.troubles.json,
      ]
    }
    let losses = (model.lostReplicas ?? []).map { loss -> JSON in
      ["broker": loss.broker.json, "topic": loss.topic.json, "partitions": loss.partitions.json]
    }
    let bucket = model.bucket.map { bucket -> (String, JSON) in
      let members: JSON = [
        "stored_bytes": bucket.storedBytes.json, "pending_records": bucket.pendingRecords.json,
        "pending_deletions": bucket.pendingDeletions.json, "backup_lag_ms": bucket.backupLagMilliseconds.json,
        "problems": bucket.problems.json, "keeps_versions": (bucket.keepsVersions ?? false).json,
        "backup_lag_is_lower_bound": (bucket.backupLagMilliseconds != nil && bucket.storedBytes == nil).json,
      ]
      return ("bucket", members)
    }
    return [bucket].compactMap { $0 } + [
      ("mirrors", mirrors.json), ("lost_replicas", losses.json),
      ("data_loss", .array((model.dataLoss ?? []).map(\.json))),
      ("topics_without_spare", (model.tolerance.topicsWithoutSpare ?? []).json),
      ("machine_failures_tolerated", model.tolerance.machines.json),
      ("one_machine", (model.power?.isOneMachine).json),
      ("unsynced_topics", model.power?.unsyncedTopics?.json ?? .null),
      ("power_cut", model.power?.cut.map { ["at": $0.at.json, "topics": $0.topics.json] } ?? .null),
    ]
  }
}
