import Libc
import Primitives
import Synchronization

/// Measures memory and processor time of the brokers with `/proc`, if the system has it. For a dead process, the last
/// measurement counts.
final class ProcessMeter: Sendable {
  private struct State {
    var cpuSeconds: [Int32: Double] = [:]
    var residentMax: Int64 = 0
  }
  private let state = Mutex(State())

  /// Measures the processes now.
  func sample(_ processes: [Int32]) {
    let ticks = Double(max(1, sysconf(Int32(_SC_CLK_TCK))))
    let page = Int64(max(1, sysconf(Int32(_SC_PAGESIZE))))
    var residentTotal: Int64 = 0
    for process in processes {
      guard let stat = SmallFile.text(of: "/proc/\(process)/stat"),
        let memory = SmallFile.text(of: "/proc/\(process)/statm")
      else { continue }
      // The command's name can have any characters, so count the fields after its closing bracket.
      guard let bracket = stat.lastIndex(of: ")") else { continue }
      let fields = stat[stat.index(after: bracket)...].split(separator: " ")
      let pages = memory.split(separator: " ")
      guard fields.count > 12, let user = Double(fields[11]), let system = Double(fields[12]), pages.count > 1,
        let resident = Int64(pages[1])
      else { continue }
      residentTotal &+= resident &* page
      state.withLock { $0.cpuSeconds[process] = (user + system) / ticks }
    }
    state.withLock { [residentTotal] in $0.residentMax = max($0.residentMax, residentTotal) }
  }

  /// The largest memory of all brokers together. Nil if it could not be measured.
  var residentBytesMax: Int64? { state.withLock { $0.residentMax > 0 ? $0.residentMax : nil } }
  /// The processor time of all brokers together. Nil if it could not be measured.
  var cpuSeconds: Double? { state.withLock { $0.cpuSeconds.isEmpty ? nil : $0.cpuSeconds.values.reduce(0, +) } }
}
