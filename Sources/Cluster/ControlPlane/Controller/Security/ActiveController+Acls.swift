import Primitives
import Security
import Wire

/// The entries that a CreateAcls has added, and those that were there before.
struct EntriesOfRequest {
  var new: Set<AccessControlEntry> = []
  var known = AccessControlList.KnownEntries()
}

extension ActiveController {
  /// Handles a part of a CreateAcls. An entry that exists already is a success.
  mutating func createAcls(
    _ request: CreateAclsRequest, _ entries: inout EntriesOfRequest, _ response: inout CreateAclsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var records: [MetadataRecord] = []
    for creation in request.creations {
      var result = CreateAclsResponse.AclCreationResult()
      result.errorMessage = nil
      let entry = AccessControlEntry(creation)
      do throws(Refusal) {
        try Self.check(entry)
        if !image.security.acls.contains(entry, &entries.known), entries.new.insert(entry).inserted {
          let record = MetadataRecord.accessControlEntry(
            AccessControlEntryRecord(entry, id: .random(using: &random)))
          if let refusal = refusal(of: [record]) {
            entries.new.remove(entry)
            throw refusal
          }
          records.append(record)
        }
      } catch {
        result.errorCode = error.code.rawValue
        result.errorMessage = error.message
      }
      response.results.append(result)
    }
    append(records, at: now, into: &effects)
  }

  private static func check(_ entry: AccessControlEntry) throws(Refusal) {
    let pattern = entry.pattern
    if pattern.type == .cluster, pattern.name != ResourcePattern.clusterName {
      throw Refusal(message: "The only valid name for the CLUSTER resource is kafka-cluster")
    }
    if pattern.name.isEmpty { throw Refusal(message: "Invalid empty resource name") }
    if pattern.type == .unknown || pattern.type == .any {
      throw Refusal(message: "Invalid resourceType \(pattern.type)")
    }
    if pattern.patternType != .literal && pattern.patternType != .prefixed {
      throw Refusal(message: "Invalid patternType \(pattern.patternType)")
    }
    if entry.operation == .unknown || entry.operation == .any {
      throw Refusal(message: "Invalid operation \(entry.operation)")
    }
    if entry.permission == .unknown || entry.permission == .any {
      throw Refusal(message: "Invalid permissionType \(entry.permission)")
    }
    guard entry.principal.utf8.contains(UInt8(ascii: ":")) else {
      throw Refusal(
        message: "Could not parse principal from `\(entry.principal.prefix(100))` "
          + "(no colon is present separating the principal type from the principal name)")
    }
    // Kafka's records store the length of a string in 16 bits.
    for text in [pattern.name, entry.principal, entry.host] where text.utf8.count > Int(Int16.max) {
      throw Refusal(message: "A name has more than \(Int16.max) bytes")
    }
  }

  /// DeleteAcls. Each filter's result lists all entries that match, even if an earlier filter has deleted them.
  mutating func deleteAcls(
    _ request: DeleteAclsRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> DeleteAclsResponse {
    // Each filter lists what it matches, so the response could be very much larger than the request.
    let mostMatches = 2 * configuration.maxRecordsPerBatch
    var comparisons = 0
    var matches = 0
    var deleted: Set<UUID128> = []
    var records: [MetadataRecord] = []
    var response = DeleteAclsResponse()
    for wanted in request.filters {
      var result = DeleteAclsResponse.DeleteAclsFilterResult()
      result.errorMessage = nil
      let filter = AccessControlFilter(wanted)
      do throws(Refusal) {
        if let problem = filter.problem { throw Refusal(message: problem) }
        if filter.pattern == nil { comparisons += image.security.acls.entries.count }
        guard comparisons <= Self.mostComparisons else {
          throw Refusal(code: .policyViolation, message: "Too many filters that do not name one resource.")
        }
        guard matches <= mostMatches else { throw Self.tooLarge }
        let found = image.security.acls.matches(of: filter)
        matches += found.count
        let removals = found.filter { !deleted.contains($0.id) }.map { id, _ in
          var record = RemoveAccessControlEntryRecord()
          record.id = id
          return MetadataRecord.removeAccessControlEntry(record)
        }
        guard refusal(of: removals) == nil else {
          throw Refusal(message: "Cannot remove more than 10000 acls in a single delete operation.")
        }
        guard matches <= mostMatches else { throw Self.tooLarge }
        deleted.formUnion(found.map(\.id))
        records += removals
        result.matchingAcls = found.map { DeleteAclsResponse.DeleteAclsMatchingAcl($0.entry) }
      } catch {
        result.errorCode = error.code.rawValue
        result.errorMessage = error.message
      }
      response.filterResults.append(result)
    }
    var removal = RemainingRecords(caller: caller, response: response, records: records)
    if removal.goOn(by: &self, at: now, into: &effects) == nil { unfinished = removal }
    return response
  }

  /// How many entries all filters of a request may be compared with. This takes some milliseconds.
  private static let mostComparisons = 500_000
}

// MARK: - requests

extension CreateAclsRequest: ControllerRequest {
  public var itemCount: Int { creations.count }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> CreateAclsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> CreateAclsResponse {
    var response = CreateAclsResponse()
    response.results = creations.map { _ in
      var result = CreateAclsResponse.AclCreationResult()
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}

extension CreateAclsRequest: DivisibleRequest {
  var memory: EntriesOfRequest { EntriesOfRequest() }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.creations = creations.takeFirst(most) { _ in 1 }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout EntriesOfRequest, _ response: inout CreateAclsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.createAcls(self, &memory, &response, at: now, into: &effects)
  }
}

extension DeleteAclsRequest: ControllerRequest {
  public var itemCount: Int { filters.count }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> DeleteAclsResponse {
    controller.deleteAcls(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> DeleteAclsResponse {
    var response = DeleteAclsResponse()
    response.filterResults = filters.map { _ in
      var result = DeleteAclsResponse.DeleteAclsFilterResult()
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}
