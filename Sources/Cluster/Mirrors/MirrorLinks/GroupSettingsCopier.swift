import Controller
import Mirroring
import Partitions
import Primitives
import Settings
import Wire

/// Copies the settings of share groups, as a part of each round of an `OffsetCopier`. The controller's `MirrorFence`
/// refuses a change that arrives after a promotion.
final class GroupSettingsCopier {
  private let data: DataLoop
  private let host: any MirrorHost
  private let limits: GroupSettingLimits
  /// The names of the settings that each group last got.
  private var copied: [String: Set<String>] = [:]
  private var isListDenied = false
  private var deniedUntil = Instant.zero

  init(_ host: any MirrorHost) {
    self.host = host
    data = host.partitions.data
    limits = GroupSettingLimits(data.cluster.file)
  }

  /// Says that the source refuses to list the groups with settings.
  var note: String? {
    guard isListDenied else { return nil }
    return
      "the settings of share groups whose workers have never run are not copied, because the mirror's principal lacks "
      + "DescribeConfigs on the cluster"
  }

  func forgetGroups(except kept: Set<String>) { copied = copied.filter { kept.contains($0.key) } }

  /// Copies the settings of groups that do not exist at the source, because no worker has come yet.
  ///
  /// - Parameter isWanted: whether a group is missing at the source, and its settings are this broker's to copy.
  func copyUnusedGroups(from broker: RemoteBroker, _ round: OffsetRound, where isWanted: @escaping (String) -> Bool) {
    guard data.now >= deniedUntil else { return }
    round.countdown.expect()
    broker.withVersion(of: ListConfigResourcesRequest.self, upTo: 1) { [weak self, weak broker] version in
      // Brokers without version 1 have no share groups. If one does not answer, its list of groups fails, too.
      guard version == 1, let broker else { return round.countdown.arrived() }
      var request = ListConfigResourcesRequest()
      request.resourceTypes = [32]
      broker.send(request) { [weak broker] response in
        defer { round.countdown.arrived() }
        guard let self, let broker, let response else {
          round.wait = round.wait ?? "the source has not listed the groups with settings"
          return
        }
        self.isListDenied = response.errorCode == ErrorCode.clusterAuthorizationFailed.rawValue
        // The source logs each denial.
        if response.errorCode != 0 { self.deniedUntil = self.data.now + .seconds(60) }
        for group in response.configResources.map(\.resourceName).sorted() where isWanted(group) {
          self.copy(group, from: broker, round)
        }
      }
    }
  }

  func copy(_ group: String, from broker: RemoteBroker, _ round: OffsetRound) {
    round.countdown.expect()
    broker.send(DescribeConfigsRequest(group: group)) { [weak self] response in
      defer { round.countdown.arrived() }
      guard let self, let result = response?.results.first else {
        return round.fail(group, "the source does not answer")
      }
      guard result.errorCode != ErrorCode.groupAuthorizationFailed.rawValue else {
        return round.name(group, as: .settingsDenied)
      }
      guard result.errorCode == 0 else { return round.fail(group, "the source says \(errorName(result.errorCode))") }
      let plan = GroupSettingsPlan(
        source: result.configs, local: data.cluster.settings(ofGroup: group), copied: copied[group] ?? [],
        limits: limits)
      if plan.hasNearestValue { round.name(group, as: .nearestSettings) }
      if plan.keepsLocalSetting { round.name(group, as: .localSettings) }
      carryOut(plan, for: group, round)
    }
  }

  private func carryOut(_ plan: GroupSettingsPlan, for group: String, _ round: OffsetRound) {
    guard !plan.changes.isEmpty, !data.isClosed else {
      copied[group] = plan.sourceNames
      return
    }
    copied[group, default: []].formUnion(plan.sourceNames)
    var request = IncrementalAlterConfigsRequest(type: 32, name: group, plan.changes)
    request.round = StewardRound(seen: round.metadataOffset)
    round.countdown.expect()
    host.callController(request, timeout: .seconds(10)) { response in
      defer { round.countdown.arrived() }
      let answer = response?.responses.first
      let code = answer.map { ErrorCode(rawValue: $0.errorCode) ?? .unknownServerError } ?? .requestTimedOut
      guard code != .none else { return }
      guard !code.isRetriable else { return round.fail(group, "the controller has not stored its settings yet") }
      round.problem =
        "the settings of the share group \(printable(group)) cannot be copied: "
        + printable(answer?.errorMessage ?? code.name)
    }
  }
}
