import NodeConfiguration
import Primitives

@testable import Broker

/// The settings of a single node in the file `f`. The given lines begin at line 5, and replace earlier ones.
func nodeSettings(_ lines: String) throws(ConfigurationError) -> BrokerConfiguration {
  try wholeSettings(
    """
    node.id=1
    log.dirs=/data
    controller.quorum.voters=1@127.0.0.1:2
    listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2
    \(lines)
    """)
}

func wholeSettings(_ text: String) throws(ConfigurationError) -> BrokerConfiguration {
  try BrokerConfiguration(PropertiesFile(text, name: "f"), file: "f", in: testMachine)
}

/// The machine `kafka-1.example.com`, which has one oddly named folder.
let testMachine = {
  var surroundings = Surroundings()
  surroundings.hostName = { "kafka-1.example.com" }
  surroundings.isFolder = { $0 == "/try #2/min.insync.replicas=1" }
  return surroundings
}()

/// Why the node does not start. Empty if it starts.
func refusal(_ read: () throws -> BrokerConfiguration) -> String {
  do { _ = try read() } catch { return "\(error)" }
  return ""
}
