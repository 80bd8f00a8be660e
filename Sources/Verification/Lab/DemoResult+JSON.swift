import JSON

extension DemoResult {
  /// The JSON of a demo that could not be completed or checked. It has the usual fields, and the verdict `fail`.
  public static func json(_ options: DemoOptions, failedWith error: any Error) -> JSON {
    var result = DemoResult(options)
    result.failure = "\(error)"
    return result.json
  }

  /// The result as one JSON object. Times are in milliseconds, and missing values are null.
  public var json: JSON {
    func latency(_ summary: LatencySummary?) -> JSON {
      [
        "p50": (summary?.p50).json, "p99": (summary?.p99).json, "p999": (summary?.p999).json,
        "max": (summary?.max).json,
      ]
    }
    return [
      "engine": .string(options.cluster.engine.rawValue), "verdict": .string(passes ? "pass" : "fail"),
      "reasons": .array((brokenInvariants + missedObjectives).map { .string($0) }),
      "complete": .bool(failure == nil),
      "notes": notes.json,
      "seed": .string("\(options.seed)"), "rate": .integer(options.rate),
      "duration_seconds": .integer(options.durationSeconds), "kill": .string(options.kill.text),
      "fault": .string(options.fault.rawValue),
      "victim": victim.json, "growth": growth.json,
      "sent": .integer(findings.sent), "acknowledged": .integer(findings.acknowledged),
      "unknown": .integer(findings.unknown), "lost": .integer(findings.lost),
      "duplicated": .integer(findings.duplicated), "reordered": .integer(findings.reordered),
      "conflicting": .integer(findings.conflicting), "corrupted": .integer(findings.corrupted),
      "foreign": .integer(findings.foreign),
      "consumers": .object(
        sinks.map { sink in
          let problem = problem(of: sink)
          let text: JSON = problem.json
          return (sink.rawValue, ["equals_log": .bool(problem == nil), "problem": text])
        }),
      "groups": .object(sinks.map { ($0.rawValue, ["missed": .integer(Int(missing(from: $0)))]) }),
      "slowest_write_ms": slowestWriteMilliseconds.json,
      "consumer_standstill_ms": consumerStandstillMilliseconds.json,
      "detect_ms": detectMilliseconds.json, "elect_ms": electMilliseconds.json,
      "restore_ms": measurements.restoreMilliseconds.json, "in_sync_ms": inSyncMilliseconds.json,
      "longest_gap_ms": .number(measurements.longestGapMilliseconds), "worst_second_share": worstSecondShare.json,
      "acknowledged_each_second": measurements.perSecond.json,
      "resident_bytes_max": residentBytesMax.json,
      "broker_cpu_seconds": brokerCPUSeconds.json, "consumer_cpu_seconds": consumerCPUSeconds.json,
      "ready_ms": .number(readyMilliseconds),
      "start_ms": startMilliseconds.json, "shutdown_ms": shutdownMilliseconds.json,
      "generator_late_ms": .number(generatorLateMilliseconds),
      "kill_at_s": killAtSeconds.json, "restart_at_s": restartAtSeconds.json,
      "latency_ms": [
        "before": latency(measurements.before), "during": latency(measurements.during),
        "after": latency(measurements.after),
      ],
    ]
  }
}
