import KafkaVectors
import Primitives
import Testing

@testable import Security

/// The expected results are from Apache Kafka's own classes (`Tests/Vectors/security/SecurityVectors.java`).
@Suite struct AuthorizerTests {
  private func entry(_ row: Any?) throws -> AccessControlEntry {
    let row = try #require(row as? [Any])
    func number(_ index: Int) throws -> Int8 { Int8(clamping: try #require(row[index] as? Int)) }
    func text(_ index: Int) throws -> String { try #require(row[index] as? String) }
    return AccessControlEntry(
      ResourcePattern(ResourceType(code: try number(0)), try text(1), PatternType(code: try number(2))),
      principal: try text(3), host: try text(4), operation: AclOperation(code: try number(5)),
      permission: AclPermissionType(code: try number(6)))
  }

  @Test func decidesLikeKafka() throws {
    let rows = try VectorFiles.rows("security/authorizer.ndjson")
    #expect(rows.count == 150)
    for row in rows {
      var list = AccessControlList()
      for (index, acl) in try #require(row["acls"] as? [Any]).enumerated() {
        // An entry that was removed must have no effect.
        list.add(
          AccessControlEntry(
            ResourcePattern(.topic, "a", .prefixed), principal: "User:*", operation: .all, permission: .deny),
          id: UUID128(high: 1, low: 0))
        list.add(try entry(acl), id: UUID128(high: 0, low: UInt64(index)))
        list.remove(UUID128(high: 1, low: 0))
      }
      let authorizer = Authorizer(
        superUsers: Set(try #require(Principal.list("User:root; User:CN=eve,O=x;"))),
        allowsEveryoneWithoutAcl: try #require(row["everyone"] as? Bool))
      for check in try #require(row["checks"] as? [[Any]]) {
        let isAllowed = authorizer.isAllowed(
          AclOperation(code: Int8(check[2] as? Int ?? 0)), ResourceType(code: Int8(check[3] as? Int ?? 0)),
          check[4] as? String ?? "", to: try #require(Principal(check[0] as? String ?? "")),
          from: check[1] as? String ?? "", by: list)
        #expect(isAllowed == (check[5] as? Int == 1), "\(check) with \(row["acls"] ?? "")")
      }
      for check in try #require(row["somewhere"] as? [[Any]]) {
        let isAllowed = authorizer.isAllowedSomewhere(
          AclOperation(code: Int8(check[2] as? Int ?? 0)), ResourceType(code: Int8(check[3] as? Int ?? 0)),
          to: try #require(Principal(check[0] as? String ?? "")), from: check[1] as? String ?? "", by: list)
        #expect(isAllowed == (check[4] as? Int == 1), "\(check) somewhere with \(row["acls"] ?? "")")
      }
    }
  }

  /// Goal: changes take no longer because thousands of principals, or one from thousands of hosts, may use the same
  /// topic.
  @Test(arguments: [false, true]) func onePatternMayHaveVeryManyEntries(_ isOnePrincipal: Bool) {
    var list = AccessControlList()
    let entries = (0..<20_000).map {
      AccessControlEntry(
        ResourcePattern(.topic, "t"), principal: isOnePrincipal ? "User:ada" : "User:\($0)", host: "\($0)",
        operation: .read, permission: .allow)
    }
    func id(_ index: Int) -> UUID128 { UUID128(high: 0, low: UInt64(index)) }
    for (index, entry) in entries.enumerated() { list.add(entry, id: id(index)) }
    var known = AccessControlList.KnownEntries()
    let areThere = entries.allSatisfy { list.contains($0, &known) }
    #expect(areThere)
    #expect(list.matches(of: AccessControlFilter(entries[7])).map(\.id) == [id(7)])
    #expect(list.matches(of: AccessControlFilter(name: "t")).map(\.id) == entries.indices.map(id))
    for index in entries.indices.reversed() { list.remove(id(index)) }
    known = AccessControlList.KnownEntries()
    let isThere = list.contains(entries[0], &known)
    #expect(list.entries.isEmpty && !isThere)
  }

  @Test func filtersLikeKafka() throws {
    for row in try VectorFiles.rows("security/acl-filters.ndjson") {
      let given = try #require(row["filter"] as? [Any])
      func number(_ index: Int) -> Int8 { Int8(clamping: given[index] as? Int ?? 0) }
      let filter = AccessControlFilter(
        type: ResourceType(code: number(0)), name: given[1] as? String, patternType: PatternType(code: number(2)),
        principal: given[3] as? String, host: given[4] as? String, operation: AclOperation(code: number(5)),
        permission: AclPermissionType(code: number(6)))
      #expect(filter.matches(try entry(row["acl"])) == (row["matches"] as? Bool), "\(row)")
    }
  }
}

@Suite struct PrincipalTests {
  @Test func mapsCertificatesLikeKafka() throws {
    for row in try VectorFiles.rows("security/principal-mapping.ndjson") {
      let rules = try #require(row["rules"] as? String)
      let name = try #require(row["name"] as? String)
      if row["result"] as? Bool == false {
        #expect(throws: PrincipalMapping.InvalidRule.self, "\(rules)") { try PrincipalMapping(rules) }
      } else {
        #expect(try PrincipalMapping(rules).name(for: name) == row["result"] as? String, "\(row)")
      }
    }
  }

  /// With several groups in a pattern, the time to match grows with the cube of the name's length.
  @Test func patternsSeeNoLongNames() throws {
    let name = "CN=ada," + String(repeating: "OU=a,O=b,", count: 2000)
    #expect(try PrincipalMapping("RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?)$/$1/").name(for: name) == nil)
    #expect(try PrincipalMapping("RULE:^CN=(.*?),.*$/$1/,DEFAULT").name(for: name) == name)
  }

  @Test func listsStandBetweenSemicolons() {
    #expect(Principal.list(" User:CN=ada,O=x ;User:bob;") == [Principal(user: "CN=ada,O=x"), Principal(user: "bob")])
    #expect(Principal.list("") == [])
    #expect(Principal.list("ada") == nil)
  }
}

@Suite struct InternetAddressTests {
  @Test(arguments: [
    ("10.0.0.1", "10.0.0.1"), ("::1", "0:0:0:0:0:0:0:1"), ("::", "0:0:0:0:0:0:0:0"),
    ("fe80::a%eth0", "fe80:0:0:0:0:0:0:a"),
    ("2001:db8::8a2e:370:7334", "2001:db8:0:0:0:8a2e:370:7334"), ("::ffff:10.0.0.1", "10.0.0.1"),
    ("1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7:8"), ("1::", "1:0:0:0:0:0:0:0"),
  ])
  func spellsAddressesAsJavaDoes(_ text: String, _ expected: String) throws {
    let address = try #require(InternetAddress(text))
    #expect("\(address)" == expected)
    #expect(InternetAddress(bytes: address.bytes) == address)
  }

  @Test(arguments: [
    "", "10.0.0", "10.0.0.256", "1:2", "1:2:3:4:5:6:7:8:9", "g::1", "1::2::3", "12345::", "localhost", ":1",
  ])
  func whatIsNoAddressIsNone(_ text: String) { #expect(InternetAddress(text) == nil) }
}
