import ClusterHost
import CommandLineTool

/// A saved option gives way if it would defeat one on the command line, or open the gateway in combination with it.
extension UpOptions {
  func isSuperseded(_ saved: SavedOptions.Entry) -> Bool {
    let tokens = GatewayAccess.tokens
    switch saved.name {
    case PlatformCommand.port.spec.name:
      return saved.value == "0"
        && Self.ofPlatform.contains { $0.name != EraseCommand.never.spec.name && typed.has(named: $0.name) }
    case EraseCommand.continuously.spec.name:
      return typed[EraseCommand.never]
    case EraseCommand.never.spec.name:
      return typed[EraseCommand.continuously]
    case DashboardHost.port.spec.name:
      return saved.value == "0" && typed[DashboardHost.allowActions]
    case tokens.spec.name:
      return saved.value != "always" && (isChanged(anyOf: Self.implyingTokens) || becomesSecure)
    case GatewayAccess.address.spec.name:
      return isChanged(anyOf: [tokens.spec]) && typed[tokens] != "always"
    case GatewayAccess.visitors.spec.name:
      return typed[tokens] == "optional"
    default:
      return saved.name == "log.flush.interval.messages" && (typed[SharedOptions.sync] || typed[SharedOptions.noSync])
    }
  }

  /// The options that make `--tokens always` the default.
  private static let implyingTokens = [
    GatewayAccess.address.spec, GatewayAccess.keyFile.spec, GatewayAccess.jwtKeys.spec, GatewayAccess.jwtSecrets.spec,
    GatewayAccess.visitors.spec, GatewayAccess.hosts.spec,
  ]

  private var becomesSecure: Bool {
    typed[SharedOptions.secure] && !ClusterSecurity.isUsed(in: typed[SharedOptions.dataDirectory])
  }

  private func isChanged(anyOf specs: [OptionSpec]) -> Bool {
    given.contains { specs.map(\.name).contains($0.option) && !previous.entries.contains($0) }
  }
}
