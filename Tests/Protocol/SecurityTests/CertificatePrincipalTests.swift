import Primitives
import Security
import Testing

private let java = "1.2.840.113549.1.9.1=#1603614062,CN=ada"
private let openSSL = "emailAddress=a@b,CN=ada"

@Test(arguments: [
  ("DEFAULT", [java, openSSL]),
  ("RULE:.*,CN=(.*)/$1/", ["ada"]),
  ("RULE:emailAddress=(.*),.*/$1/,DEFAULT", ["a@b"]),
  ("RULE:emailAddress=.*@b,.*/guest/,RULE:.*,CN=(.*)/$1/", ["guest"]),
  ("RULE:1.2.840.*,CN=(.*)/$1/", ["ada"]),
  ("RULE:1.2.840.*,CN=(.*)/$1/,DEFAULT", ["ada", openSSL]),
  ("RULE:CN=(.*)/$1/", []),
])
func mappingRulesApplyToBothFormsOfASubject(rules: String, names: [String]) throws {
  let principal = try PrincipalMapping(rules).principal(for: java, inOpenSSLForm: openSSL)
  #expect(principal?.forms.map(\.name) ?? [] == names)
}

@Test(arguments: [java, openSSL]) func superUsersAndQuotasApplyToBothFormsOfASubject(name: String) {
  #expect(Authorizer(superUsers: [Principal(user: name)]).isSuperUser(Principal(user: java, alias: openSSL)))
  var quotas = ClientQuotas()
  quotas.set("producer_byte_rate", of: ClientQuotaEntity(user: .standard), to: 1)
  quotas.set("producer_byte_rate", of: ClientQuotaEntity(user: .named(name)), to: 2)
  #expect(quotas.limit(.producerByteRate, user: java, alias: openSSL, clientID: "")?.limit == 2)
}
