import Peers
import Primitives
import Wire

/// A connection to a broker of any version. Each request uses the newest version that both sides know.
final class RemoteBroker {
  /// Tells one connection of the channel from the next.
  final class Connection {}

  let channel: PeerChannel
  private(set) var connection = Connection()
  /// The requests for which the broker knows none of our versions.
  private(set) var lacking: Set<ApiKey> = []
  /// The broker's newest version of each request. Nil after a connection has ended, because it may have been upgraded.
  private var versions: [Int16: Int16]?
  private var waiting: [() -> Void] = []

  static let timeout = TimeSpan.seconds(10)

  init(_ channel: PeerChannel) {
    self.channel = channel
    channel.connected = { [weak self] in self?.connection = Connection() }
  }

  /// Sends a request. `done` gets nil if there is no response.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  func send<Request: RequestMessage>(
    _ request: Request, upTo newest: Int16 = .max, _ done: @escaping (Request.Response?) -> Void
  ) {
    withVersion(of: Request.self, upTo: newest) { [weak self] version in
      guard let self, let version else { return done(nil) }
      self.channel.send(request, version: version, timeout: Self.timeout) { [weak self] result in
        if case .failure = result { self?.versions = nil }
        done(try? result.get())
      }
    }
  }

  /// Finds the version for a request. `work` gets nil if the broker does not answer, or knows no common version.
  func withVersion<Request: RequestMessage>(of _: Request.Type, upTo newest: Int16, _ work: @escaping (Int16?) -> Void)
  {
    let key = Request.apiKey
    let ours = Request.validVersions
    let choose: () -> Void = { [weak self] in
      guard let self, let versions = self.versions else { return work(nil) }
      let version = min(versions[key.rawValue] ?? -1, ours.upperBound, newest)
      guard ours.contains(version) else {
        self.lacking.insert(key)
        return work(nil)
      }
      self.lacking.remove(key)
      work(version)
    }
    if !channel.isOpen { versions = nil }
    guard versions == nil else { return choose() }
    waiting.append(choose)
    guard waiting.count == 1 else { return }
    channel.send(ApiVersionsRequest(), version: 0, timeout: Self.timeout) { [weak self] result in
      guard let self else { return }
      self.versions = (try? result.get()).map { Dictionary($0.apiKeys.map { ($0.apiKey, $0.maxVersion) }) { $1 } }
      let ready = self.waiting
      self.waiting = []
      for work in ready { work() }
    }
  }
}
