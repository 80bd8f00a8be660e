import EventLoop
import Foundation
import KafkaClient
import Machine
import Primitives
import Testing

/// `root` signs `middle`, and `middle` signs `server` and `elsewhere`. `forged` names `middle` as its issuer, but `twin`
/// has signed it. `child` is signed by `server`, which is no authority.
private let script = """
  set -e
  make() {
    openssl req -new -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -config /dev/null -subj "/CN=$2" \
      -keyout $1.key -out $1.crt ${3:+-CA $3.crt -CAkey $3.key} -addext "$4" -addext authorityKeyIdentifier=none
  }
  authority=basicConstraints=CA:true here=subjectAltName=IP:127.0.0.1
  make root root "" $authority; make middle middle root $authority; make twin middle "" $authority
  make server server middle $here; make elsewhere elsewhere middle subjectAltName=DNS:example.com
  make forged server twin $here; make child child server $here
  """

/// A server that only finds out whether a client gets through the handshake.
private final class Doorkeeper: ConnectionOwner {
  var isAccepted: Bool?
  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) { isAccepted = isAccepted ?? true }
  func ended(_ reason: String) { isAccepted = isAccepted ?? false }
  func handshakeFailed(_ reason: String) { isAccepted = isAccepted ?? false }
}

/// As in Java, a chain may end at any certificate of the truststore. Everything below that one is still checked.
@Test func librdkafkaTrustsExactlyWhatTheTruststoreSays() throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
  try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(at: folder) }
  let shell = Process()
  (shell.executableURL, shell.arguments) = (URL(fileURLWithPath: "/bin/sh"), ["-c", script])
  (shell.currentDirectoryURL, shell.standardError) = (folder, FileHandle.nullDevice)
  try shell.run()
  shell.waitUntilExit()
  try #require(shell.terminationStatus == 0)
  func text(_ name: String) throws -> String {
    try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
  }
  for (chain, trusted, isAccepted) in [
    (["server", "middle"], "root", true), (["server"], "middle", true), (["server", "middle", "root"], "middle", true),
    (["server"], "server", true), (["server", "middle"], "server", true),
    (["server", "middle", "root"], "server", true),
    (["server"], "root", false), (["server", "middle", "root"], "twin", false), (["server", "middle"], "child", false),
    (["forged", "middle"], "middle", false), (["forged", "twin", "middle"], "middle", false),
    (["forged", "twin", "server"], "server", false), (["child", "server", "middle"], "server", false),
    (["elsewhere", "middle"], "middle", false), (["elsewhere", "middle"], "elsewhere", false),
  ] {
    var server = TLSSettings()
    server.certificateChain = try chain.map { try text("\($0).crt") }.joined()
    server.privateKey = try text("\(chain[0]).key")
    let client = try ClientSecurity(properties: [
      "security.protocol": "ssl", "ssl.truststore.certificates": try text("\(trusted).crt"),
    ])
    #expect(try producer(with: client, accepts: server) == isAccepted, "\(chain) with \(trusted)")
  }
}

/// Nil if the producer does not even connect.
private func producer(with client: ClientSecurity, accepts server: TLSSettings) throws -> Bool? {
  let loop = try EventLoop()
  let security = try loop.security(server, isServer: true)
  let keeper = Doorkeeper()
  var connections: [any Connection] = []
  let listener = try loop.bind("127.0.0.1", 0) { connection in
    connections.append(connection)
    connection.start(keeper, ConnectionLimits(), security)
  }
  try listener.listen()
  let producer = try Producer(bootstrapServers: "127.0.0.1:\(listener.port)", security: client)
  let deadline = loop.now + .seconds(60)
  let timer = loop.timer { if keeper.isAccepted != nil || loop.now > deadline { loop.stop() } }
  timer.start(after: .zero, every: .milliseconds(1))
  withExtendedLifetime(producer) { loop.run() }
  timer.close()
  listener.close()
  for connection in connections { connection.close() }
  return keeper.isAccepted
}
