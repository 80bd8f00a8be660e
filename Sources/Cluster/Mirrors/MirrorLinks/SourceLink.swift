import Machine
import Partitions
import Peers
import Primitives
import Security
import Settings
import WebTokens
import Wire

/// This broker's connections to the source of one mirror, with the mirror's login.
final class SourceLink {
  /// What a connection is for. Responses keep their order, so a long poll and a long list each need their own.
  enum Purpose: Int { case leaders, records, catalog, access, losses }

  private struct Key: Hashable {
    let address: Address
    let purpose: Purpose
  }

  private struct Address: Hashable {
    let host: String
    let port: UInt16
  }

  private let data: DataLoop
  private let definition: MirrorDefinition
  private let hasLostLogin: Bool
  private var security: PeerSecurity?
  /// The operator's addresses, and then those at which the source's brokers were seen before.
  private let bootstrap: [Address]
  private let givenCount: Int
  private var addresses: [BrokerID: Address] = [:]
  private var connections: [Key: RemoteBroker] = [:]
  /// Where a question about metadata is under way.
  private var asked: Set<Key> = []
  private var turns = [0, 0, 0, 0, 0]
  private var isClosed = false
  private(set) var lastContact: Instant?
  private var obstacle: String?
  /// Why TLS or the login has failed at an address, and when it first and last did so without a long pause.
  private var rejections: [Address: (reason: String, first: Instant, last: Instant)] = [:]

  /// The requests without which a mirror cannot work.
  private static let needed: [ApiKey] = [
    .metadata, .offsetForLeaderEpoch, .listOffsets, .fetch, .describeConfigs, .listGroups, .offsetFetch,
  ]
  private static let rejectionLasts = TimeSpan.seconds(5)

  init(_ data: DataLoop, _ definition: MirrorDefinition, _ host: any MirrorHost) {
    self.data = data
    self.definition = definition
    givenCount = SettingValue.items(definition.servers).count
    var all = definition.addresses
    if flaw("a mirror forgets the brokers of its source") { all = definition.servers }
    bootstrap = SettingValue.items(all).compactMap { text in
      guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst()) else { return nil }
      return Address(host: String(text[..<colon].filter { $0 != "[" && $0 != "]" }), port: port)
    }
    hasLostLogin = host.isLostInRestore(login: definition.login)
    guard !hasLostLogin else { return }
    do { security = try Self.security(definition.login, on: data, host) } catch {
      obstacle = "the mirror's credentials cannot be used: \(error)"
    }
  }

  /// Reads the stored login, which `ClientSecurity.portable` has written.
  private static func security(_ text: String, on data: DataLoop, _ host: any MirrorHost) throws -> PeerSecurity {
    let values = Dictionary(PropertiesFile(text).entries.map { ($0.key, $0.value) }) { $1 }
    var transport: (any TransportSecurity)?
    if values["security.protocol"]?.hasSuffix("SSL") == true {
      let settings = try TLSSettings(values) { values[$0].flatMap { Base64.bytes($0) } ?? [] }
      transport = try data.loop.security(settings, isServer: false)
    }
    guard let mechanism = values["sasl.mechanism"].flatMap(SaslMechanism.init(name:)) else {
      return PeerSecurity(transport)
    }
    guard mechanism == .oauthBearer else {
      let user = values["sasl.username"] ?? ""
      let password = values["sasl.password"] ?? ""
      return PeerSecurity(transport, NodeLogin(mechanism, user: user, password: password, secrets: host.secrets))
    }
    // Whoever defines a mirror must not be able to send this machine's files to a server.
    let source = try TokenSource(properties: values, options: values.filter { TokenSource.isPortable(option: $0.key) })
    guard source.url.pathOfFileURL == nil else {
      throw AuthenticationError("a mirror cannot take its token from a file")
    }
    return PeerSecurity(transport, try host.login(with: source))
  }

  /// Why the link cannot work, apart from silence.
  var problem: String? {
    if let obstacle { return obstacle }
    if hasLostLogin, definition.state.isCopying, !isClosed {
      return "the mirror has no credentials, because this cluster was restored and a backup has no secrets. Repeat "
        + "`mirror create` with --source-config"
    }
    // A broker that dies during a handshake fails it only once.
    let lasting = rejections.filter { $1.last - $1.first >= .seconds(1) && data.now - $1.last < Self.rejectionLasts }
    if let reason = lasting.values.map(\.reason).min() {
      return
        "the mirror cannot authenticate to the source: \(printable(reason)). Repeat `mirror create` with --source-config"
    }
    guard let key = Self.needed.first(where: { key in connections.values.contains { $0.lacking.contains(key) } }) else {
      return nil
    }
    let name = "\(key)".prefix(1).uppercased() + "\(key)".dropFirst()
    return "the source has no usable version of the request \(name). A mirror needs the requests of Apache Kafka 2.1"
  }

  /// The addresses to remember instead of `stored`. Nil if those will do.
  func addresses(toReplace stored: [String]) -> [String]? {
    let living: [String] = brokers.prefix(10).compactMap { addresses[$0] }.map {
      $0.host.contains(":") ? "[\($0.host)]:\($0.port)" : "\($0.host):\($0.port)"
    }
    guard !Set(living).isSubset(of: stored) else { return nil }
    // A broker that is down now may be the only one that answers later.
    return living + stored.filter { !living.contains($0) }.prefix(5)
  }

  /// The source's living brokers, sorted.
  var brokers: [BrokerID] { addresses.keys.sorted() }

  /// The connection to a broker. Nil if its address is unknown.
  func broker(_ id: BrokerID, for purpose: Purpose) -> RemoteBroker? {
    addresses[id].flatMap { connection(Key(address: $0, purpose: purpose)) }
  }

  private func connection(_ key: Key) -> RemoteBroker? {
    guard !isClosed, let security else { return nil }
    if let known = connections[key] { return known }
    let new = RemoteBroker(
      PeerChannel(
        data.loop, peer: .none, host: key.address.host, port: key.address.port,
        clientId: "streamsocial-mirror-\(definition.name)", maxFrameBytes: 1 << 30, security: security, log: data.log))
    new.channel.rejected = { [weak self] in self?.noteRejection($0, at: key.address) }
    connections[key] = new
    return new
  }

  private func noteRejection(_ reason: String, at address: Address) {
    guard isOfSource(address) else { return }
    let earlier = rejections[address].flatMap { data.now - $0.last < Self.rejectionLasts ? $0.first : nil }
    rejections[address] = (reason, earlier ?? data.now, data.now)
  }

  /// Whether the address is certainly the source's. One that is only remembered may belong to somebody else by now.
  private func isOfSource(_ address: Address) -> Bool {
    bootstrap.prefix(givenCount).contains(address) || addresses.values.contains(address)
  }

  /// Asks the next of the source's brokers that has no such question open. Nil topics mean all. `done` gets the
  /// response and its broker, or nil.
  func metadata(
    of topics: [String]?, for purpose: Purpose,
    _ done: @escaping ((response: MetadataResponse, broker: BrokerID)?) -> Void
  ) {
    // The bootstrap addresses matter only while the known brokers are silent.
    let isSilent = lastContact.map { data.now - $0 > .seconds(2) } ?? true
    let known = brokers.compactMap { addresses[$0] }
    let all = known + (isSilent || known.isEmpty ? bootstrap.filter { !known.contains($0) } : [])
    let free = all.map { Key(address: $0, purpose: purpose) }.filter { !asked.contains($0) }
    turns[purpose.rawValue] += 1
    guard let key = free.isEmpty ? nil : free[turns[purpose.rawValue] % free.count], let broker = connection(key) else {
      return done(nil)
    }
    asked.insert(key)
    broker.send(MetadataRequest(describing: topics), upTo: 12) { [weak self] response in
      self?.asked.remove(key)
      guard let self, !self.isClosed, let response, self.learnBrokers(response, from: key.address) else {
        return done(nil)
      }
      done((response, self.addresses.first { $0.value == key.address }?.key ?? .none))
    }
  }

  /// Notes the source's living brokers. Returns false if the response is another cluster's, or names none.
  private func learnBrokers(_ response: MetadataResponse, from address: Address) -> Bool {
    guard definition.source.isEmpty || response.clusterId == definition.source else {
      if isOfSource(address) { obstacle = "another cluster than the source answers at \(definition.servers)" }
      return false
    }
    guard !response.brokers.isEmpty else { return false }
    obstacle = nil
    lastContact = data.now
    addresses = Dictionary(
      response.brokers.map { (BrokerID($0.nodeId), Address(host: $0.host, port: UInt16(clamping: $0.port))) }
    ) { $1 }
    // A broker that has lost its power would keep requests waiting.
    let used = Set(addresses.values)
    close { !used.contains($0.address) && ($0.purpose == .records || !bootstrap.contains($0.address)) }
    return true
  }

  func close() {
    isClosed = true
    close { _ in true }
  }

  private func close(where isOver: (Key) -> Bool) {
    let keys = connections.keys.filter(isOver).sorted {
      ($0.address.host, $0.address.port, $0.purpose.rawValue) < ($1.address.host, $1.address.port, $1.purpose.rawValue)
    }
    for broker in keys.compactMap({ connections.removeValue(forKey: $0) }) { broker.channel.close() }
  }
}
