import Primitives
import Wire

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Sends changed requests to running brokers over many connections. If a broker ends, reports the last requests that it
/// got.
public struct HostileClient {
  /// The ports of the clients' and of the controllers' listeners.
  public let clientPorts: [UInt16]
  public let controllerPorts: [UInt16]
  public let seed: UInt64
  private static let connectionsPerPort = 16
  /// How long to wait for a response, in milliseconds. Some requests wait for others, or are long polls.
  private static let patience: Int64 = 150

  public struct Result {
    public var sent = 0
    public var answered = 0
    public var closed = 0
    public var unanswered = 0
    public var byApi: [ApiKey: Int] = [:]
    /// The port that refuses connections, and the last frames that were sent there, the newest last.
    public var ended: (port: UInt16, frames: [[UInt8]])?
  }

  public init(clientPorts: [UInt16], controllerPorts: [UInt16], seed: UInt64) {
    self.clientPorts = clientPorts
    self.controllerPorts = controllerPorts
    self.seed = seed
  }

  private static func milliseconds() -> Int64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
  }

  /// - Parameters:
  ///   - seeds: the requests to change, for each kind of port.
  ///   - names, ids: those that exist in the cluster.
  public func run(
    count: Int, seconds: Int, names: [String], ids: [UUID128], seeds: (_ isController: Bool) throws -> [Seed]
  ) throws -> Result {
    let frames = [false: try seeds(false), true: try seeds(true)]
    let ports = clientPorts + controllerPorts
    var mutator = Mutator(random: RandomSource(seed: seed), names: names, ids: ids)
    var connections = ports.flatMap { port in (0..<Self.connectionsPerPort).map { _ in HostileConnection(port: port) } }
    /// The last frames to each port, oldest first. Even a frame with a response may end the broker later.
    var recent: [UInt16: [[UInt8]]] = [:]
    var result = Result()
    let end = Self.milliseconds() + Int64(seconds) * 1000

    func next(_ connection: inout HostileConnection, at now: Int64) -> Bool {
      guard let seeds = frames[controllerPorts.contains(connection.port)],
        let seed = seeds.randomElement(using: &mutator.random)
      else { return false }
      var frame = mutator.mutate(seed, others: seeds)
      // Usually correct the frame's size. Otherwise the broker would wait for more bytes.
      if frame.count >= 8, mutator.random.chance(0.98) { setFrameSize(&frame) }
      recent[connection.port, default: []].append(frame)
      if recent[connection.port]?.count ?? 0 > 4 * Self.connectionsPerPort { recent[connection.port]?.removeFirst() }
      result.sent += 1
      if frame.count > 5, let api = ApiKey(rawValue: Int16(bitPattern: UInt16(frame[4]) << 8 | UInt16(frame[5]))) {
        result.byApi[api, default: 0] += 1
      }
      return connection.begin(frame, at: now)
    }

    var now = Self.milliseconds()
    for index in connections.indices { _ = next(&connections[index], at: now) }
    while result.sent < count, now < end {
      var polled = connections.map { pollfd(fd: $0.descriptor, events: $0.events, revents: 0) }
      _ = poll(&polled, nfds_t(polled.count), 20)
      now = Self.milliseconds()
      for index in connections.indices {
        var isFree = connections[index].state == .closed
        if polled[index].revents != 0 {
          switch connections[index].proceed(polled[index].revents) {
          case .pending: break
          case .answered:
            result.answered += 1
            isFree = true
          case .ended:
            result.closed += 1
            isFree = true
          case .refused:
            let port = connections[index].port
            result.ended = (port, recent[port] ?? [])
            for index in connections.indices { connections[index].close() }
            return result
          }
        }
        if !isFree, now - connections[index].since > Self.patience {
          result.unanswered += 1
          connections[index].close()
          isFree = true
        }
        if isFree { _ = next(&connections[index], at: now) }
      }
    }
    for index in connections.indices { connections[index].close() }
    return result
  }
}
