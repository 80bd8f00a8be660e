import Metadata
import Primitives
import Wire

extension BrokerEpoch {
  /// The previous epoch of a broker that starts on copied files that are damaged or lack a clean shutdown marker. Other
  /// controllers take it for any unclean shutdown.
  package static let uncleanCopy: BrokerEpoch = BrokerEpoch(-2)
}

extension ActiveController {
  // MARK: registration

  /// BrokerRegistration (KIP-631). The broker starts fenced. Its epoch is the offset of this record.
  mutating func register(
    _ request: BrokerRegistrationRequest, _ version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> BrokerRegistrationResponse {
    // First fence brokers whose sessions have ended, so that they do not become leaders of this broker's partitions.
    timer(at: now, into: &effects)
    var response = BrokerRegistrationResponse()
    let id = BrokerID(request.brokerId)
    if let error = problem(with: request, version, at: now) {
      response.errorCode = error.rawValue
      return response
    }
    let old = image.broker(id)
    // If the same incarnation registers again, it keeps its epoch. Its first response was lost.
    let sameLife = old?.incarnation == request.incarnationId
    // A restarted broker leaves ISR and ELR of each partition where it may have lost acknowledged records. This is
    // written before its registration. If another controller takes over in between, the broker is not registered yet
    // and everything is repeated.
    var records: [MetadataRecord] = []
    if !sameLife {
      let departure = departure(of: old, before: request, version)
      if restarts[id]?.incarnation != request.incarnationId {
        restarts[id] = BrokerRestart(
          incarnation: request.incarnationId, disks: departure.disks,
          diskChange: diskChange(of: id, with: departure.disks), memberOf: image.partitionsByMember[id] ?? [])
      }
      guard let changes = leaveAtOnce(id, departure, at: now, into: &effects) else {
        response.errorCode = ErrorCode.duplicateBrokerRegistration.rawValue
        return response
      }
      records = changes
    }
    let epoch =
      sameLife ? old?.epoch ?? BrokerEpoch.none : BrokerEpoch((nextOffset + Int64(records.count)).rawValue)
    var registration = BrokerRegistration(request, epoch: epoch)
    registration.cordonedLogDirs = old?.cordonedLogDirs
    if let old, sameLife || old.hasReplacedDisk {
      registration.hasReplacedDisk = old.hasReplacedDisk
      registration.mayHaveLostMetadata = old.mayHaveLostMetadata
    }
    if !sameLife, restarts[id]?.disks == .lost || restarts[id]?.disks == .stale { noteReplacedDisk(of: &registration) }
    registration.diskChange = sameLife ? old?.diskChange : restarts[id]?.diskChange
    if sameLife, let old {
      (registration.fenced, registration.inControlledShutdown) = (old.fenced, old.inControlledShutdown)
    }
    records.append(.registerBroker(MetadataImage.record(registration)))
    records += featureChanges(id, becoming: registration)
    if old == nil { records += welcome(id, isBroker: true, at: now) }
    if old != registration { append(records, at: now, into: &effects) }
    sessions[id] = BrokerSession(lastContact: now)
    hungDisks.remove(id)
    response.brokerEpoch = epoch.rawValue
    return response
  }

  /// If a majority of the voters lost their disks together, they may have committed metadata that the others lack, such
  /// as a topic, or an ISR without the surviving replica.
  private mutating func noteReplacedDisk(of broker: inout BrokerRegistration) {
    guard quorum.voters.contains(broker.id) else { return }
    broker.hasReplacedDisk = true
    let precedesTerm = !heardBrokers.contains(broker.id)
    if precedesTerm { replacedBeforeTerm.insert(broker.id) }
    let replaced = quorum.voters.count { [own = broker.id] id in
      id == own || image.broker(id)?.hasReplacedDisk == true || (precedesTerm && replacedBeforeTerm.contains(id))
    }
    if replaced > quorum.voters.count / 2 { broker.mayHaveLostMetadata = true }
  }

  /// What a restarted broker loses in its partitions. Its logs are trusted only if the request proves that its last
  /// registered process had a clean shutdown on the same disk. KIP-966: "a new incarnation with PreviousBrokerEpoch ≠
  /// last epoch counts as unclean shutdown". A request with a version below 3 cannot prove anything.
  private func departure(
    of old: BrokerRegistration?, before request: BrokerRegistrationRequest, _ version: Int16
  ) -> Departure {
    let isSameDisk = old.map { Set($0.logDirs) == Set(request.logDirs) }
    let isClean =
      isSameDisk == true && version >= 3
      && (request.previousBrokerEpoch == old?.epoch.rawValue || flaw("unclean shutdowns are ignored"))
    let disks = isSameDisk.map { $0 ? Departure.Disks.kept : .lost } ?? .only(request.logDirs)
    // Each start removes the clean shutdown marker before it registers, so only an older copy has an earlier epoch.
    let previous = request.previousBrokerEpoch
    let last = old?.epoch.rawValue ?? 0
    // The original may have kept running after such a copy, unless the whole cluster was copied with it.
    let mayBeOlder = previous == BrokerEpoch.uncleanCopy.rawValue && Offset(last) >= configuration.copiedEnd ?? .zero
    let isStale = isSameDisk == true && version >= 3 && (mayBeOlder || (previous >= 0 && previous < last))
    return Departure(isUnclean: !isClean && elrEnabled, disks: isStale ? .stale : disks)
  }

  /// Whether a node may register: it is admitted, and its registration has a normal size.
  private func isPlausible(_ id: Int32, listeners: [String], features: [String], rack: String? = nil) -> Bool {
    admits(BrokerID(id)) && listeners.count <= 32 && features.count <= 64
      && (listeners + features + [rack ?? ""]).allSatisfy { $0.utf8.count <= 255 }
  }

  private func problem(with request: BrokerRegistrationRequest, _ version: Int16, at now: Instant) -> ErrorCode? {
    if !configuration.clusterID.isEmpty, request.clusterId != configuration.clusterID { return .inconsistentClusterId }
    guard
      isPlausible(
        request.brokerId, listeners: request.listeners.flatMap { [$0.name, $0.host] },
        features: request.features.map(\.name), rack: request.rack), request.logDirs.count <= 64
    else { return .invalidRegistration }
    if request.brokerId < 0 || request.incarnationId.isZero || request.listeners.isEmpty { return .invalidRegistration }
    if version >= 2 {
      if request.logDirs.isEmpty || Set(request.logDirs).count != request.logDirs.count { return .invalidRegistration }
      for other in image.sortedBrokers where other.id.rawValue != request.brokerId {
        if request.logDirs.contains(where: other.logDirs.contains) { return .invalidRegistration }
      }
    }
    for (name, level) in image.features.sorted(by: { $0.key < $1.key }) {
      let range = request.features.first { $0.name == name }
      // Kafka's rule: only metadata.version must be named, but every named feature must support the current level.
      guard let range else {
        if name == "metadata.version" { return .unsupportedVersion }
        continue
      }
      if level < range.minSupportedVersion || range.maxSupportedVersion < level { return .unsupportedVersion }
    }
    if lacksUsedFeature(BrokerRegistration(request, epoch: .none)) { return .unsupportedVersion }
    guard let old = image.broker(BrokerID(request.brokerId)) else { return nil }
    if old.incarnation != request.incarnationId { return isHeard(old.id, at: now) ? .duplicateBrokerRegistration : nil }
    // A running process does not change its directories or listeners. So another process must have copied this
    // incarnation id.
    let isUnchanged =
      old.logDirs == request.logDirs.sorted()
      && old.listeners.elementsEqual(request.listeners) { ($0.name, $0.host, $0.port) == ($1.name, $1.host, $1.port) }
    return isUnchanged ? nil : .invalidRegistration
  }

  /// Called when several brokers failed together, before they are fenced one after the other. None of them may become
  /// leader of another's partitions. Otherwise the last known leader could be a broker that lacks records written after
  /// it had failed.
  mutating func markLeaving(_ ids: [BrokerID], at now: Instant, into effects: inout [ControllerEffect]) {
    let active = ids.filter(image.isActive)
    guard active.count > 1 else { return }
    let records = active.map { id in
      var change = BrokerRegistrationChangeRecord()
      change.brokerId = id.rawValue
      change.brokerEpoch = (image.broker(id)?.epoch ?? BrokerEpoch.none).rawValue
      change.inControlledShutdown = 1
      return MetadataRecord.brokerRegistrationChange(change)
    }
    append(records, at: now, into: &effects)
  }

  /// Whether the broker's session is still valid.
  private func isHeard(_ id: BrokerID, at now: Instant) -> Bool {
    sessions[id].map { now < $0.lastContact + configuration.sessionTimeout } ?? false
  }

  mutating func backdateSession(of id: BrokerID, to lastContact: Instant) {
    guard let session = sessions[id] else { return }
    sessions[id]?.lastContact = min(session.lastContact, lastContact)
  }

  mutating func extendSessions(by span: TimeSpan, at now: Instant) {
    for (id, session) in sessions { sessions[id]?.lastContact = min(session.lastContact + span, now) }
  }

  // MARK: heartbeats

  mutating func heartbeat(
    _ request: BrokerHeartbeatRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> BrokerHeartbeatResponse {
    var response = BrokerHeartbeatResponse()
    let id = BrokerID(request.brokerId)
    if let error = lifeProblem(id, BrokerEpoch(request.brokerEpoch)) {
      response.errorCode = error.rawValue
      return response
    }
    guard let broker = image.broker(id) else { return response }
    var session = sessions[id] ?? BrokerSession(lastContact: now)
    session.lastContact = now
    session.metadataOffset = Offset(request.currentMetadataOffset)
    sessions[id] = session
    heardBrokers.insert(id)
    if !request.wantFence { hungDisks.remove(id) }
    response.isCaughtUp = request.currentMetadataOffset >= broker.epoch.rawValue
    let before = nextOffset
    var change = BrokerRegistrationChangeRecord()
    change.brokerId = id.rawValue
    change.brokerEpoch = broker.epoch.rawValue
    if request.wantShutDown {
      if broker.fenced {
        response.shouldShutDown = true
      } else {
        change.inControlledShutdown = 1
        let first = broker.inControlledShutdown ? [] : [MetadataRecord.brokerRegistrationChange(change)]
        if !isLeaving(id) { takeOut(id, after: first, at: now, into: &effects) }
      }
    } else if request.wantFence {
      if !broker.fenced { hungDisks.insert(id) }
      fence(id, at: now, into: &effects)
    } else if response.isCaughtUp, !broker.isActive, !isLeaving(id) {
      // The broker was marked as shutting down, but continues to run normally. So remove the mark.
      if broker.fenced { change.fenced = -1 }
      if broker.inControlledShutdown { change.inControlledShutdown = -1 }
      takeIn(id, after: [.brokerRegistrationChange(change)], at: now, into: &effects)
    }
    if let load = request.load { note(load, of: id, at: now) }
    let logEnds = request.logEnds
    if !logEnds.isEmpty { noteLogEnds(logEnds, of: id, at: now, into: &effects) }
    if request.wantShutDown, !broker.fenced {
      finishShutdown(id, wrote: nextOffset > before, at: now, into: &effects)
    }
    response.isFenced = image.broker(id)?.fenced ?? true
    if request.wantShutDown, response.isFenced { response.shouldShutDown = true }
    return response
  }

  /// Lets the broker end once it leads nothing and every other active broker knows the new leaders, or if no other
  /// broker can take over. The broker itself must know them too, so that it can tell its clients before it disconnects
  /// them.
  private mutating func finishShutdown(
    _ id: BrokerID, wrote: Bool, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    if wrote || sessions[id]?.shutdownOffset == nil { sessions[id]?.shutdownOffset = nextOffset - 1 }
    guard !isLeaving(id), let end = sessions[id]?.shutdownOffset, committed > end else { return }
    let leads = image.partitionsByMember[id]?.contains { image.partition($0)?.leader == id } ?? false
    let behind = image.liveBrokers.contains { other in
      (other.isActive || other.id == id) && (sessions[other.id]?.metadataOffset ?? .none) < end
    }
    guard !leads, !behind else { return }
    fence(id, at: now, into: &effects)
    sessions[id] = nil
  }

  func lifeProblem(_ id: BrokerID, _ epoch: BrokerEpoch) -> ErrorCode? {
    guard let broker = image.broker(id) else { return .brokerIdNotRegistered }
    return broker.epoch == epoch ? nil : .staleBrokerEpoch
  }

  // MARK: other requests

  mutating func unregister(
    _ request: UnregisterBrokerRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> UnregisterBrokerResponse {
    var response = UnregisterBrokerResponse()
    let id = BrokerID(request.brokerId)
    guard let broker = image.broker(id) else {
      response.errorCode = ErrorCode.brokerIdNotRegistered.rawValue
      response.errorMessage = "Broker ID \(id) is not currently registered"
      return response
    }
    if !broker.fenced || isHeard(id, at: now) {
      // A running broker would register again at once, but would have left every ISR. If this happened to all brokers,
      // no partition would have a leader.
      response.errorCode = ErrorCode.invalidRequest.rawValue
      response.errorMessage = "Broker \(id) is running. Stop it before you unregister it"
      return response
    }
    var record = UnregisterBrokerRecord()
    record.brokerId = id.rawValue
    record.brokerEpoch = broker.epoch.rawValue
    guard let changes = leaveAtOnce(id, Departure(isUnclean: elrEnabled), at: now, into: &effects) else {
      response.errorCode = ErrorCode.requestTimedOut.rawValue
      response.errorMessage = "Broker \(id) is still being removed from its partitions. Try again in a moment"
      return response
    }
    append(changes + [.unregisterBroker(record)] + featureChanges(id, becoming: nil), at: now, into: &effects)
    sessions[id] = nil
    response.errorMessage = nil
    return response
  }

  mutating func registerController(
    _ request: ControllerRegistrationRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> ControllerRegistrationResponse {
    var response = ControllerRegistrationResponse()
    response.errorMessage = nil
    guard
      isPlausible(
        request.controllerId, listeners: request.listeners.flatMap { [$0.name, $0.host] },
        features: request.features.map(\.name))
    else {
      response.errorCode = ErrorCode.invalidRegistration.rawValue
      response.errorMessage = "Node \(request.controllerId) is removed, or does not follow the quorum"
      return response
    }
    let node = ControllerNode(request)
    if image.controllers[node.id] != node {
      let first = image.incarnation(of: node.id) == nil ? welcome(node.id, isBroker: false, at: now) : []
      let features = featureChanges(afterUpgradeOf: node)
      append([.registerController(MetadataImage.record(node))] + first + features, at: now, into: &effects)
    }
    return response
  }

  mutating func allocate(
    _ request: AllocateProducerIdsRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AllocateProducerIdsResponse {
    var response = AllocateProducerIdsResponse()
    if let error = lifeProblem(BrokerID(request.brokerId), BrokerEpoch(request.brokerEpoch)) {
      response.errorCode = error.rawValue
      return response
    }
    let start = max(image.nextProducerID.rawValue, lowestProducerID)
    let (next, overflow) = start.addingReportingOverflow(Int64(configuration.producerIDBlockSize))
    guard !overflow else {
      response.errorCode = ErrorCode.unknownServerError.rawValue
      return response
    }
    var record = ProducerIdsRecord()
    record.brokerId = request.brokerId
    record.brokerEpoch = request.brokerEpoch
    record.nextProducerId = next
    append([.producerIds(record)], at: now, into: &effects)
    response.producerIdStart = start
    response.producerIdLen = configuration.producerIDBlockSize
    return response
  }
}

extension BrokerRegistrationRequest: ControllerRequest {
  public var sender: BrokerID? { BrokerID(brokerId) }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> BrokerRegistrationResponse {
    controller.register(self, version, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> BrokerRegistrationResponse {
    var response = BrokerRegistrationResponse()
    response.errorCode = code
    return response
  }
}

extension BrokerHeartbeatRequest: ControllerRequest {
  public static var isUrgent: Bool { true }
  public var sender: BrokerID? { BrokerID(brokerId) }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> BrokerHeartbeatResponse {
    controller.heartbeat(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> BrokerHeartbeatResponse {
    var response = BrokerHeartbeatResponse()
    response.errorCode = code
    return response
  }
}

extension UnregisterBrokerRequest: ControllerRequest {
  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> UnregisterBrokerResponse {
    controller.unregister(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> UnregisterBrokerResponse {
    var response = UnregisterBrokerResponse()
    response.errorCode = code
    response.errorMessage = message
    return response
  }
}

extension ControllerRegistrationRequest: ControllerRequest {
  public var sender: BrokerID? { BrokerID(controllerId) }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> ControllerRegistrationResponse {
    controller.registerController(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> ControllerRegistrationResponse {
    var response = ControllerRegistrationResponse()
    response.errorCode = code
    response.errorMessage = message
    return response
  }
}

extension AllocateProducerIdsRequest: ControllerRequest {
  public var sender: BrokerID? { BrokerID(brokerId) }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AllocateProducerIdsResponse {
    controller.allocate(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> AllocateProducerIdsResponse {
    var response = AllocateProducerIdsResponse()
    response.errorCode = code
    return response
  }
}
