import ClusterHost
import CommandLineTool
import Libc
import Primitives
import RecordInspection

extension Consume {
  /// Decodes, filters and prints records until the wanted number is reached.
  struct Printer: Sendable {
    private let format: RecordFormat?
    private let inspector: RecordInspector
    private let printsDecoded: Bool
    /// Whether a group will not get a printed record again.
    private let commits: Bool
    private var hint: String?
    private(set) var left: Int
    private var printed = 0
    private var checked = 0
    /// Records that might meet the filter if they could be decoded.
    private var undecodable = 0
    private var progress = ProgressLine()
    private var nextProgress = ContinuousClock.now + .milliseconds(500)

    var isJSON: Bool { format == nil }
    var hasFilter: Bool { !inspector.filter.isEmpty }

    init(_ arguments: Arguments) throws {
      let given = [arguments.has(Consume.format), arguments.has(keyDelimiter), arguments[values]].count { $0 }
      guard given <= 1 else {
        throw UsageError("use only one of --format, --key-delimiter and --values", path: arguments.path)
      }
      left = arguments[number]
      let filter = try FilterOptions.filter(arguments)
      let decoding = try DecodingChoice(arguments, filter: filter)
      inspector = RecordInspector(filter: filter, registry: decoding.registry)
      printsDecoded = decoding.printsDecoded
      hint = decoding.hint
      commits = arguments.has(group) || arguments.has(shareGroup)
      do throws(RecordFormatError) {
        if arguments.has(keyDelimiter) {
          format = try RecordFormat(parsing: "%k\(arguments[keyDelimiter].replacing("%", with: "%%"))%v\\n")
        } else if arguments[values] {
          format = try RecordFormat(parsing: "%v\\n")
        } else {
          let text = arguments[Consume.format]
          format = text == "json" ? nil : try RecordFormat(parsing: text)
        }
      } catch {
        throw UsageError("--format: \(error)", path: arguments.path)
      }
    }

    /// Throws `Enough` after the last wanted record.
    ///
    /// - Parameter total: the number of offsets that the reader has to read, if it has an end.
    mutating func print(_ records: [RecordFields], of total: Int64?) throws {
      var out: [UInt8] = []
      for record in records where left > 0 {
        do { try append(record, to: &out) } catch {
          try flush(&out)
          throw error
        }
        // Decoded records can be much larger than their batch.
        if out.count >= 1 << 20 { try flush(&out) }
      }
      try flush(&out)
      guard left > 0 else { throw Enough() }
      guard hasFilter, let total, .now >= nextProgress else { return }
      nextProgress = .now + .milliseconds(200)
      progress.show("checked \(checked) of about \(total) records, found \(printed); Ctrl-C ends it")
    }

    /// Counts these records as printed. Those that the filter rejects have no text.
    ///
    /// Throws if the registry fails. The records must then not be committed.
    mutating func text(of records: [RecordFields]) throws -> [UInt8] {
      var out: [UInt8] = []
      for record in records where left > 0 { try append(record, to: &out) }
      return out
    }

    /// Call it after the last record.
    mutating func finish() {
      progress.clear()
      if undecodable > 1 { warn("\(undecodable) records cannot be decoded, so the filter may have missed them") }
    }

    /// False if the reader of our output has gone.
    static func write(_ text: [UInt8]) throws -> Bool {
      if Terminal.write(text, to: 1) { return true }
      if errno == EPIPE { return false }
      throw ClusterError(.system, "cannot write the records: \(errorText())")
    }

    private mutating func flush(_ out: inout [UInt8]) throws {
      guard !out.isEmpty else { return }
      progress.clear()
      guard try Self.write(out) else { throw Enough() }
      out.removeAll(keepingCapacity: true)
    }

    private mutating func append(_ record: RecordFields, to out: inout [UInt8]) throws {
      checked += 1
      if let advice = hint, record.seemsToHaveSchema {
        hint = nil
        progress.clear()
        Terminal.printError("hint: \(Self.place(of: record)) seems to be Avro, Protobuf or JSON Schema. \(advice)")
      }
      guard hasFilter || printsDecoded else { return append(record, json: RecordJSON.text(record), to: &out) }
      switch try inspect(record) {
      case .rejected: break
      // The group will not see it again, and the filter might have selected it.
      case .undecodable(let reason) where commits:
        warn("\(Self.place(of: record)) cannot be decoded, so it is printed unfiltered: \(reason)")
        append(record, json: RecordJSON.text(record), to: &out)
      case .undecodable(let reason):
        undecodable += 1
        if undecodable == 1 {
          warn("\(Self.place(of: record)) cannot be decoded, so the filter may miss it: \(reason)")
        }
      case .selected where !printsDecoded: append(record, json: RecordJSON.text(record), to: &out)
      case .selected(let selected):
        // A text format has no place for these.
        for (name, decoding) in [("key", selected.key), ("value", selected.value)] where !isJSON {
          if let reason = decoding.failure {
            warn("the \(name) of \(Self.place(of: record)) is not decoded: \(reason)")
          }
          if let warning = decoding.decoded?.warning { warn("the \(name) of \(Self.place(of: record)): \(warning)") }
        }
        append(selected.readable, json: selected.json, to: &out)
      }
    }

    private func inspect(_ record: RecordFields) throws -> RecordInspector.Outcome {
      do throws(SchemaUnavailable) {
        let outcome = try inspector.inspect(record)
        if commits, printsDecoded, case .selected(let selected) = outcome { try selected.requireSchemas() }
        return outcome
      } catch {
        let next = commits ? "The group will continue with this record" : "The search is incomplete"
        throw ClusterError(
          .environment,
          "stopped before \(Self.place(of: record)): \(error). \(next); run the command again when the registry works")
      }
    }

    private mutating func append(_ record: RecordFields, json: @autoclosure () -> String, to out: inout [UInt8]) {
      left -= 1
      printed += 1
      if let format {
        format.write(record, count: printed, escapes: Terminal.outputIsTerminal, into: &out)
      } else {
        out += ControlCharacters.escaped(json()).utf8
        out.append(0x0A)
      }
    }

    private mutating func warn(_ text: String) {
      progress.clear()
      Terminal.printError("warning: \(text)")
    }

    private static func place(of record: RecordFields) -> String {
      "\(record.topic)-\(record.partition ?? -1) at offset \(record.offset)"
    }
  }
}
