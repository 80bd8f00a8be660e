import ClusterHost
import CommandLineTool
import RecordInspection

/// Which registry `consume` uses, and whether it prints decoded records.
///
/// A saved registry serves filters wherever the output goes, so that they always select the same records. It changes
/// the output only on a terminal or on request, because a pipe may lead to `produce`.
struct DecodingChoice: Sendable {
  static let decode = Option.flag(
    "decode", help: "Decode with the registry of the profile or of `up`, also in a pipe or with --format")
  static let noDecode = Option.flag("no-decode", help: "Ignore the registry of the profile or of `up`")
  static let options: [OptionSpec] = [decode.spec, noDecode.spec].under("Options for a schema registry")

  private(set) var registry: SchemaRegistry?
  private(set) var printsDecoded = false
  /// What to tell the user about the first record that seems to need a schema.
  private(set) var hint: String?

  init(_ arguments: Arguments, filter: RecordFilter) throws {
    registry = try RegistryOptions.registry(arguments)
    let isRequested = registry != nil || arguments[Self.decode]
    if isRequested, arguments[Self.noDecode] {
      throw UsageError("--no-decode does not work with --decode or --schema-registry", path: arguments.path)
    }
    if isRequested, arguments.has(Consume.exec) {
      throw UsageError(
        "--exec gives its command the original bytes, so it takes no --schema-registry or --decode",
        path: arguments.path)
    }
    if arguments[Self.noDecode] || arguments.has(Consume.exec) { return }
    // A format of the user's may ask for the bytes or their size.
    let wantsDecoded = isRequested || Terminal.outputIsTerminal && arguments[Consume.format] == "json"
    if registry == nil, wantsDecoded || Terminal.outputIsTerminal || !filter.isEmpty {
      do { registry = try RegistryOptions.savedRegistry(arguments) } catch {
        throw ClusterError(
          .environment, "cannot use the saved schema registry: \(error). To read without it, add --no-decode")
      }
    }
    if isRequested, registry == nil {
      throw UsageError(
        "--decode needs a registry that a profile or `up` has saved. Give --schema-registry URL instead",
        path: arguments.path)
    }
    printsDecoded = wantsDecoded && registry != nil
    if registry == nil, Terminal.outputIsTerminal || !filter.fields.isEmpty {
      hint = "To decode it, add --schema-registry URL"
    } else if Terminal.outputIsTerminal, !printsDecoded {
      hint = "To decode it, add --decode"
    }
  }
}
