import ClusterHost
import CommandLineTool

/// `streamsocial certificates`: certificates for brokers on several machines.
enum Certificates {
  static let hosts = Positional(
    "HOST", help: "A machine's name, or several names and addresses of it with commas between them", repeats: true)
  static let directory = Option.text(
    "directory", "DIR", default: "certificates", kind: .directory, help: "Where the files are written")
  static let firstNode = Option.integer(
    "first-node", in: 0...1_000_000, default: 1, help: "The node id of the first host")

  static let command: Command = Command(
    "certificates", summary: "Create a CA and node certificates for TLS and mTLS",
    discussion: """
      Writes a file for each node, with its certificate and private key, and creates a certificate authority (CA) if
      DIR has none. Run it again to renew certificates before they expire, or to add nodes.
      """,
    positionals: [hosts], options: [directory.spec, firstNode.spec],
    examples: [
      Example("streamsocial certificates kafka-1 kafka-2 kafka-3", "for the nodes 1, 2 and 3"),
      Example("streamsocial certificates kafka-4,10.0.0.4 --first-node 4", "one more node, with its address"),
    ]
  ) { arguments in
    let certificates = ClusterCertificates(in: arguments[directory])
    var table = Table(["FILE", "CONTENT"])
    for (index, host) in arguments.positionals.enumerated() {
      let names = host.split(separator: ",").map(String.init)
      guard !names.isEmpty else { throw UsageError("“\(host)” is not the name of a host", path: arguments.path) }
      let node = Int32(arguments[firstNode] + index)
      let file = certificates.file(of: node)
      try certificates.issue(node: node, hosts: names, to: file)
      table.add([file, "certificate and private key of node \(node), \(names.joined(separator: ", "))"])
    }
    table.add([certificates.authorityFile, "the CA certificate, for all nodes and clients"])
    table.add([certificates.authorityKeyFile, "the CA's private key; keep it secret, and only here"])
    Terminal.print(table.rendered())
    return .success
  }
}
