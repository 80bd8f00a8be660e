import ClusterHost
import Foundation
import HTTPTestClient
import PosixFiles
import Testing

@Test func onlyOneProcessCanLockADirectory() async throws {
  let directory = try TemporaryDirectory()
  var first: LockedDirectory? = try SupervisorDirectory(directory.path).lock()
  #expect(first != nil)
  #expect(SupervisorDirectory(directory.path).isInUse)
  #expect { try SupervisorDirectory(directory.path).lock() } throws: { "\($0)".contains("in use by process") }
  first = nil
  // A child process of another test may hold a copy of the lock until it runs its program.
  for _ in 0..<6_000 where SupervisorDirectory(directory.path).isInUse { try await Task.sleep(for: .milliseconds(5)) }
  #expect(!SupervisorDirectory(directory.path).isInUse)
}

@Test func aClusterKeepsItsIdentity() throws {
  let directory = try TemporaryDirectory()
  let cluster = ClusterDirectory(directory.path)
  #expect(try cluster.description() == nil)
  var options = ClusterOptions()
  options.dataDirectory = directory.path
  options.portBase = 19092
  let id = try cluster.claim(for: options)
  #expect(id.count == 22)
  #expect(try cluster.claim(for: options) == id)
  #expect(try cluster.description()?.portBase == 19092)
  #expect(try cluster.description()?.metricsURL(of: 1) == nil)
  _ = try cluster.claim(for: options, servesMetrics: true)
  #expect(try cluster.description()?.metricsURL(of: 3) == "http://127.0.0.1:19406/metrics")
  #expect(try cluster.description()?.bootstrapServers == "127.0.0.1:19092,127.0.0.1:19093,127.0.0.1:19094")
}

/// Goal: a lost or damaged `cluster.id` does not make a cluster's own brokers refuse their data. Method: remove and
/// change the file after a broker has stored the id, too.
@Test func aClusterFindsItsIdentityInItsBrokersData() throws {
  let directory = try TemporaryDirectory()
  let cluster = ClusterDirectory(directory.path)
  let id = try cluster.claim(for: ClusterOptions())
  let data = "\(directory.path)/broker-2/data"
  try FileManager.default.createDirectory(atPath: data, withIntermediateDirectories: true)
  try "version=1\ncluster.id=\(id)\nnode.id=2\n".write(
    toFile: "\(data)/meta.properties", atomically: false, encoding: .utf8)
  let file = "\(directory.path)/cluster.id"
  for text in [nil, "", "AAAAAAAAAAAAAAAAAAAAAA\n"] {
    try FileManager.default.removeItem(atPath: file)
    try text?.write(toFile: file, atomically: false, encoding: .utf8)
    #expect(try cluster.claim(for: ClusterOptions()) == id)
    #expect(try directory.text("cluster.id") == id + "\n")
  }
}

/// Folders and broken links in the place of a cluster's files are renamed.
@Test func whatIsInThePlaceOfAClustersFilesIsRenamed() throws {
  let directory = try TemporaryDirectory()
  let cluster = ClusterDirectory(directory.path)
  _ = try cluster.claim(for: ClusterOptions())
  let link = "\(directory.path)/lock"
  try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "/nowhere/at-all")
  let lock = try SupervisorDirectory(directory.path).lock()
  #expect(SupervisorDirectory(directory.path).isInUse)
  withExtendedLifetime(lock) {}
  for name in ["cluster.json", "cluster.json.copy"] {
    try FileManager.default.removeItem(atPath: "\(directory.path)/\(name)")
    try FileManager.default.createDirectory(
      atPath: "\(directory.path)/\(name)/folder", withIntermediateDirectories: true)
    _ = try cluster.claim(for: ClusterOptions())
    #expect(try directory.text(name).contains("embedded"))
  }
}

/// Goal: a secure cluster that lost its `client.properties` does not start again without logins.
@Test func aSecureClusterStaysSecureWithoutItsClientFile() throws {
  let directory = try TemporaryDirectory()
  #expect(!ClusterSecurity.isUsed(in: directory.path))
  let broker = "\(directory.path)/broker-1"
  try FileManager.default.createDirectory(atPath: broker, withIntermediateDirectories: true)
  #expect(!ClusterSecurity.isUsed(in: directory.path))
  try "a certificate".write(toFile: "\(broker)/certificate.pem", atomically: false, encoding: .utf8)
  #expect(ClusterSecurity.isUsed(in: directory.path))
}

/// No number in `cluster.json` can trap. If a digit of the file is wrong, or the file is missing, its copy counts.
@Test func aDamagedDescriptionHasACopy() throws {
  let directory = try TemporaryDirectory()
  let cluster = ClusterDirectory(directory.path)
  _ = try cluster.claim(for: ClusterOptions())
  let text = try directory.text("cluster.json")
  let whole = try cluster.description()
  for damaged in [
    text.replacingOccurrences(of: "9092,", with: "9223372036854775807,"),
    text.replacingOccurrences(of: "\"brokers\": 3", with: "\"brokers\": 2"),
  ] {
    #expect(damaged != text)
    for name in ["cluster.json", "cluster.json.copy"] {
      #expect(try cluster.description() == whole)
      try damaged.write(toFile: "\(directory.path)/\(name)", atomically: false, encoding: .utf8)
    }
    #expect { try cluster.description() } throws: { "\($0)".contains("is damaged") }
    _ = try cluster.claim(for: ClusterOptions())
  }
  try FileManager.default.removeItem(atPath: "\(directory.path)/cluster.json")
  #expect(try cluster.description() == whole)
}

/// A directory is used only with the engine and the number of brokers that wrote its data.
@Test func anotherClustersDirectoryIsRefused() throws {
  let directory = try TemporaryDirectory()
  let cluster = ClusterDirectory(directory.path)
  var options = ClusterOptions()
  _ = try cluster.claim(for: options)
  try cluster.checkOwner(options)
  options.engine = .kafka
  #expect { try cluster.checkOwner(options) } throws: { "\($0)".contains("engine embedded, not kafka") }
  options.engine = .embedded
  options.brokerCount = 5
  #expect { try cluster.checkOwner(options) } throws: { "\($0)".contains("3 brokers, not 5") }
}

@Test func laterPropertiesWinAndEachNameOccursOnce() {
  var options = ClusterOptions()
  options.portBase = 5000
  let text = CommonProperties.text(
    CommonProperties.of(2, options) + [BrokerProperty("num.partitions", "7"), BrokerProperty("num.partitions", "9")])
  let lines = text.split(separator: "\n")
  #expect(lines.filter { $0.hasPrefix("num.partitions=") } == ["num.partitions=9"])
  #expect(lines.contains("listeners=PLAINTEXT://127.0.0.1:5001,CONTROLLER://127.0.0.1:5011"))
  #expect(lines.contains("controller.quorum.voters=1@127.0.0.1:5010,2@127.0.0.1:5011,3@127.0.0.1:5012"))
  #expect(lines.contains("min.insync.replicas=2"))
}

@Test func aTakenPortIsSeen() throws {
  let listener = try TestListener()
  let port = Int(listener.port)
  #expect(Ports.isTaken(port))
  #expect(Ports.accepts(port))
  listener.close()
  #expect(!Ports.accepts(port))
  #expect(!Ports.isTaken(port))
}

@Test func externalBrokersHaveOnlyAddresses() throws {
  var options = ClusterOptions()
  options.engine = .external
  #expect(throws: ClusterError.self) { try options.makeCluster() }
  options.bootstrapServers = "example:9092"
  #expect(try options.makeCluster() == nil)
  #expect(options.servers == "example:9092" && options.brokerIDs.isEmpty)
}
