import Security
import Testing

/// `sasl.jaas.config` with the syntax of Java's login modules.
@Suite struct LoginModules {
  @Test func clientsAndBrokersFindTheirPart() throws {
    let line = #"""
      org.apache.kafka.common.security.scram.ScramLoginModule required
        username="ada" password="a \"quoted\" = ; one" user_bob='secret' user_eve=plain;
      """#
    let module = try #require(LoginModule(line))
    #expect(module.login?.user == "ada")
    #expect(module.login?.password == #"a "quoted" = ; one"#)
    #expect(module.users == ["bob": "secret", "eve": "plain"])
  }

  @Test(arguments: [
    "", "ada secret", "x.PlainLoginModule sufficient username=a;", "x.PlainLoginModule required username",
  ])
  func whatIsNoSuchLineIsRefused(_ line: String) { #expect(LoginModule(line) == nil) }
}
