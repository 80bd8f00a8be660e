import Primitives

/// The settings of tiered storage and of the backup.
extension Setting {
  public static let remoteLogStorageSystemEnable = Setting("remote.log.storage.system.enable", .boolean, "false")
  public static let remoteLogManagerCopyMaxBytesPerSecond = Setting(
    "remote.log.manager.copy.max.bytes.per.second", .long(from: 1), "9223372036854775807", .anyTime)
  public static let remoteLogManagerFetchMaxBytesPerSecond = Setting(
    "remote.log.manager.fetch.max.bytes.per.second", .long(from: 1), "9223372036854775807", .anyTime)
  public static let streamsocialBackupIntervalMs = Setting(
    "streamsocial.backup.interval.ms", .unlimitedOrPositive, "60000")
  public static let streamsocialRemoteAddressing = Setting(
    "streamsocial.remote.addressing", .oneOf(["path", "host"]), nil)
  public static let streamsocialRemoteCacheBytes = Setting(
    "streamsocial.remote.cache.bytes", .long(from: 8 << 20), "134217728")
  public static let streamsocialRemoteEncryption = Setting(
    "streamsocial.remote.encryption", .oneOf(["AES256", "aws:kms", "aws:kms:dsse"]), nil)
  public static let streamsocialRemoteKMSKeyID = Setting("streamsocial.remote.kms.key.id", .string, nil)
  public static let streamsocialRemoteKeysLocation = Setting("streamsocial.remote.keys.location", .string, nil)
  public static let streamsocialRemoteNewTopics = Setting("streamsocial.remote.new.topics", .boolean, "false")
  public static let streamsocialRemoteRegion = Setting("streamsocial.remote.region", .string, nil)
  public static let streamsocialRemoteTruststoreLocation = Setting(
    "streamsocial.remote.truststore.location", .string, nil)
  public static let streamsocialRemoteURL = Setting("streamsocial.remote.url", .string, nil)

  static let ofBuckets: [Setting] = [
    remoteLogStorageSystemEnable, remoteLogManagerCopyMaxBytesPerSecond, remoteLogManagerFetchMaxBytesPerSecond,
    streamsocialBackupIntervalMs, streamsocialRemoteAddressing, streamsocialRemoteCacheBytes,
    streamsocialRemoteKeysLocation, streamsocialRemoteNewTopics, streamsocialRemoteRegion,
    streamsocialRemoteTruststoreLocation, streamsocialRemoteURL, streamsocialRemoteEncryption,
    streamsocialRemoteKMSKeyID,
  ]

  /// The ids of the last deleted topics. The controller writes it for all brokers. Only these topics are deleted in
  /// the bucket, because a topic that is merely missing in the metadata may have its last copy there.
  package static let streamsocialRemoteDeleted = Setting("streamsocial.remote.deleted", .list, nil, .anyTime)
}

/// Where a bucket is, and how to reach it.
package struct BucketSettings: Equatable, Sendable {
  package struct Problem: Error, CustomStringConvertible {
    package let setting: Setting
    package let description: String
  }

  package let isEncrypted: Bool
  /// With its port, unless that is the usual one.
  package let host: String
  /// Nil if the host's name has the bucket's.
  package let bucket: String?
  /// The beginning of all keys. It is empty, or ends with a slash.
  package let prefix: String
  package let region: String
  /// Nil if AWS's variables say where the keys come from.
  package let keysFile: String?
  /// How the store is asked to encrypt new objects, and with which of its keys. Nil for the bucket's defaults.
  package let encryption: String?
  package let kmsKeyID: String?
  /// A file with trusted certificates. Nil for those of the system.
  package let authorities: String?

  package var origin: String { (isEncrypted ? "https://" : "http://") + host }
  package var url: String { origin + "/" + (bucket.map { $0 + "/" } ?? "") + prefix }

  /// - Parameter other: an address to use instead of the one in the settings.
  package init(_ settings: SettingSources, url other: String? = nil) throws(Problem) {
    func text(_ setting: Setting) -> String? { settings.value(setting)?.text.flatMap { $0.isEmpty ? nil : $0 } }
    // The address is never quoted, because somebody may have put a key into it.
    func wrong(_ reason: String) -> Problem {
      Problem(
        setting: .streamsocialRemoteURL,
        description: "\(other == nil ? Setting.streamsocialRemoteURL.name : "the bucket's address") \(reason); "
          + "write it as https://HOST/BUCKET or https://HOST/BUCKET/FOLDER")
    }
    guard let url = other ?? text(.streamsocialRemoteURL) else { throw wrong("is missing") }
    isEncrypted = url.hasPrefix("https://")
    guard isEncrypted || url.hasPrefix("http://") else { throw wrong("must begin with https:// or http://") }
    guard !url.contains("@") else { throw wrong("must have no keys, which belong into their own file") }
    var parts = url.dropFirst(isEncrypted ? 8 : 7).split(separator: "/")[...]
    let isPlain = { (part: Substring, signs: String) in
      part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) } && part != "."
        && part != ".."
    }
    guard let name = parts.popFirst()?.lowercased(), isPlain(name[...], "-._:[]"),
      parts.allSatisfy({ isPlain($0, "-._=") })
    else { throw wrong("may have only letters, digits and - . _ = between its slashes") }
    let usualPort = isEncrypted ? ":443" : ":80"
    host = name.hasSuffix(usualPort) ? String(name.dropLast(usualPort.count)) : name
    let labels = host.split(separator: ".")
    let isAWS = [".amazonaws.com", ".amazonaws.com.cn"].contains(where: host.hasSuffix)
    let service = isAWS ? labels.lastIndex { $0 == "s3" || $0.hasPrefix("s3-") } : nil
    // The name of a private endpoint has two labels before the service's.
    let ownLabels = host.contains(".vpce.") ? 2 : 0
    let isInHost = text(.streamsocialRemoteAddressing).map { $0 == "host" } ?? (service ?? 0 > ownLabels)
    bucket = isInHost ? nil : parts.popFirst().map(String.init)
    guard isInHost || bucket != nil else { throw wrong("names no bucket") }
    prefix = parts.map { $0 + "/" }.joined()
    let named = labels.dropFirst(service ?? labels.count).map { String($0.trimmingPrefix("s3-")) }
      .first { $0.split(separator: "-").count > 2 && $0.last?.isNumber == true }
    region = text(.streamsocialRemoteRegion) ?? named ?? "us-east-1"
    guard isPlain(region[...], "-_") else {
      throw Problem(
        setting: .streamsocialRemoteRegion, description: "a region's name has only letters, digits and dashes")
    }
    keysFile = text(.streamsocialRemoteKeysLocation)
    authorities = text(.streamsocialRemoteTruststoreLocation)
    encryption = text(.streamsocialRemoteEncryption)
    kmsKeyID = text(.streamsocialRemoteKMSKeyID)
    guard let kmsKeyID else { return }
    guard encryption?.hasPrefix("aws:kms") == true, isPlain(kmsKeyID[...], "-_.:/") else {
      throw Problem(
        setting: .streamsocialRemoteKMSKeyID,
        description: "\(Setting.streamsocialRemoteKMSKeyID) must be a key's id, alias or ARN, and needs "
          + "\(Setting.streamsocialRemoteEncryption)=aws:kms")
    }
  }
}

extension TopicSettings {
  /// Why a topic cannot change its own settings for tiered storage like this, in Kafka's words. Nil if it can.
  package static func tierConflict(_ own: [String: String], before: [String: String], compacts: Bool) -> String? {
    func value(_ setting: Setting, in values: [String: String] = own) -> SettingValue? {
      values[setting.name].flatMap(setting.usable)
    }
    guard value(remoteStorageEnable)?.flag == true else {
      guard value(remoteStorageEnable, in: before)?.flag == true, value(remoteLogDeleteOnDisable)?.flag != true else {
        return nil
      }
      return "It is invalid to disable remote storage without deleting remote data. To keep it, set "
        + "`remote.storage.enable=true,remote.log.copy.disable=true`. To delete it, set "
        + "`remote.storage.enable=false,remote.log.delete.on.disable=true`."
    }
    if compacts {
      return "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list."
    }
    for (local, total) in [(localRetentionBytes, retentionBytes), (localRetentionMs, retentionMs)] {
      guard let part = value(local)?.number, let whole = value(total)?.number, part != -2 else { continue }
      let invalid = "Invalid value \(part) for configuration \(local): Value must not be"
      if whole >= 0, part == -1 { return "\(invalid) -1 as \(total) value is set as \(whole)." }
      if whole >= 0, part > whole { return "\(invalid) more than \(total) property value: \(whole)" }
      if value(remoteLogCopyDisable)?.flag == true, part != whole {
        return "When `remote.log.copy.disable` is set to true, the `\(local)` and `\(total)` must be set to the "
          + "identical value because there will be no more logs copied to the remote storage."
      }
    }
    return nil
  }
}
