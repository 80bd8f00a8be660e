import ClusterHost
import CommandLineTool
import Lab
import Monitor
import Synchronization

/// The dashboard of a demo. It shows the target rate, and marks kills and restarts on the timeline.
final class DemoLookout: Sendable {
  private let arguments: Arguments
  private let fault: DemoFault
  private let say: @Sendable (String) -> Void
  private let host = Mutex<(dashboard: DashboardHost, cluster: LocalCluster)?>(nil)

  init(_ arguments: Arguments, fault: DemoFault, say: @escaping @Sendable (String) -> Void) {
    self.arguments = arguments
    self.fault = fault
    self.say = say
  }

  func observe(_ happening: DemoRun.Happening) {
    switch happening {
    case .ready(let cluster, _): begin(cluster)
    case .target(let rate): monitor?.setTarget(rate)
    case .killed(let broker):
      monitor?.mark(.fault, broker: broker, text: "broker \(broker) \(fault.began) by the demo")
    case .restarted(let broker):
      monitor?.mark(.faultEnd, broker: broker, text: "broker \(broker) \(fault == .kill ? "started again" : "resumed")")
    case .ending:
      let running = host.withLock { host in
        defer { host = nil }
        return host
      }
      if let running { running.dashboard.stop(beside: running.cluster) }
    }
  }

  private var monitor: MonitorService? { host.withLock { $0?.dashboard.monitor } }

  /// If the dashboard cannot start, the demo continues without it.
  private func begin(_ cluster: LocalCluster) {
    do {
      let dashboard = try DashboardHost.start(
        beside: cluster, arguments, say: say, control: { await DemoControl.answer($0, cluster) })
      guard let dashboard else { return }
      host.withLock { $0 = (dashboard, cluster) }
      guard arguments[SharedOptions.output] != "json", let url = dashboard.url else { return }
      say("Dashboard: \(url)")
      if DashboardToken.isNeeded(beside: cluster.options) {
        say(DashboardToken.advice(url: url, directory: cluster.options.dataDirectory))
      }
    } catch {
      say("no dashboard: \(error)")
    }
  }
}
