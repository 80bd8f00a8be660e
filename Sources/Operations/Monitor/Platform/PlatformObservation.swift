/// The social platform's state, from one poll of the monitor.
public struct PlatformObservation: Sendable, Equatable {
  /// The platform on this machine, as its supervisor reports it.
  public enum Local: Sendable, Equatable {
    /// `gateway` is nil for consumers without a gateway, and while the platform shuts down.
    case running(gateway: GatewayProcess?, consumers: [ConsumerView])
    /// The supervisor ended without a shutdown, and its processes ended with it.
    case crashed
  }

  public struct GatewayProcess: Sendable, Equatable {
    public var url: String
    /// `running`, `starting`, `paused`, `stopped`.
    public var state: String

    public init(url: String, state: String) {
      self.url = url
      self.state = state
    }
  }

  var gateways: [GatewayReport] = []
  /// The consumers on this machine. Nil if there are none.
  var localConsumers: [ConsumerView]?

  /// Nil if no gateway is watched. Then the platform has no users, and no part in the verdict.
  var view: PlatformView? {
    guard !gateways.isEmpty else { return nil }
    // A gateway that is cut off knows less than the others.
    let database = gateways.compactMap(\.database).max { $0.members.count < $1.members.count }
    return PlatformView(
      gateways: gateways.map(\.gateway), setAside: gateways.compactMap(\.setAside).first, database: database,
      erasure: gateways.compactMap(\.erasure).first,
      webhook: gateways.compactMap(\.webhook).max { $0.behindMilliseconds < $1.behindMilliseconds })
  }

  /// The local consumers and those that gateways report. Of several reports about a consumer, the worst counts.
  var consumers: [ConsumerView]? {
    var all = localConsumers ?? []
    for reported in gateways.flatMap(\.consumers) {
      guard let index = all.firstIndex(where: { $0.name == reported.name }) else {
        all.append(reported)
        continue
      }
      let known = all[index]
      all[index].group = known.group ?? reported.group
      all[index].setAside = known.setAside ?? reported.setAside
      all[index].behindMilliseconds = [known.behindMilliseconds, reported.behindMilliseconds].compactMap { $0 }.max()
      if known.results == nil || reported.results != .current { all[index].results = reported.results }
    }
    return all.isEmpty ? nil : all
  }
}
