import Foundation
import HTTPTestClient
import Testing

@testable import ClusterHost

@Test func addressesAndDirectoriesAreDistinguished() {
  #expect(ClusterPlace("kafka-1:9092,kafka-2:9092") == .servers("kafka-1:9092,kafka-2:9092"))
  #expect(ClusterPlace("/data/a:9092") == .directory("/data/a:9092"))
  #expect(ClusterPlace("second") == .directory("second"))
}

/// Suggested commands omit the default cluster, and quote other names for the shell.
@Test func commandsNameTheClusterIfNecessary() {
  let usual = ClusterPlace.directory(".streamsocial")
  #expect(usual.options(besides: usual) == "")
  #expect(usual.options(besides: .servers("a:1")) == " --data-dir .streamsocial")
  #expect(ClusterPlace.directory("/my data").options(besides: usual) == " --data-dir '/my data'")
  #expect(ClusterPlace.servers("a:1,b:2").options(besides: usual) == " -b a:1,b:2")
}

/// The error for a taken port names the cluster, whichever of its processes listens there.
@Test(arguments: [
  (["/x/streamsocial-broker", "--config", "/d/.streamsocial/broker-2/server.properties"], "/d/.streamsocial"),
  (["/x/streamsocial-platform", "gateway", "--data-dir", "/d/second"], "/d/second"),
  (["/x/streamsocial", "up", "--data-dir", "third"], "/home/third"),
  (["/x/streamsocial", "demo"], "/home/.streamsocial-demo"),
  (["/x/streamsocial-broker", "--config", "/etc/server.properties"], nil),
  (["/x/streamsocial", "dashboard"], nil),
  (["nginx"], nil),
  ([], nil),
])
func clustersAreFoundByTheirProcesses(words: [String], directory: String?) {
  #expect(PortOwner.cluster(words, in: "/home") == directory)
}

@Test func listenersAreFoundInTheKernelsTable() {
  let table = """
      sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
       0: 0100007F:2384 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0 0 10 0
       1: 0100007F:2384 0100007F:D431 01 00000000:00000000 00:00000000 00000000     0        0 4712 1 0 20 4 30 10 -1
    """
  #expect(PortOwner.listeners(table, at: 9092) == ["socket:[4711]"])
  #expect(PortOwner.listeners(table, at: 9093) == [])
}

#if os(Linux)
  @Test func theOwnerOfAPortIsNamed() throws {
    let listener = try TestListener()
    defer { listener.close() }
    #expect(PortOwner.text(Int(listener.port)).hasPrefix("process \(getpid()) ("))
    #expect(PortOwner.text(1) == "another program")
  }
#endif
