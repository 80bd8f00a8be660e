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

  @Test(arguments: ["REQUIRED", "requisite", "Sufficient", "optional"])
  func flagsCommentsAndEscapesAreJavas(flag: String) {
    let line = #"x.PlainLoginModule \#(flag) /* user_old="1" */ user_ada="\t\101\477\q\\//"; // user_eve="2";"#
    #expect(LoginModule(line)?.users == ["ada": "\tA'7q\\//"])
  }

  @Test(arguments: [
    "", "ada secret", "x.PlainLoginModule needed username=a;", "x.PlainLoginModule required username",
    "x.PlainLoginModule required username=\"a;",
  ])
  func whatIsNoSuchLineIsRefused(_ line: String) { #expect(LoginModule(line) == nil) }
}
