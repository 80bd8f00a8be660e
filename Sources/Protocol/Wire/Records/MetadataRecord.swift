// Written by scripts/generate-messages. Change that script, not this file.

/// All metadata records that we use. `MetadataRecord+Coding` reads and writes their format.
public enum MetadataRecord: Equatable, Sendable {
  case registerBroker(RegisterBrokerRecord)
  case unregisterBroker(UnregisterBrokerRecord)
  case topic(TopicRecord)
  case partition(PartitionRecord)
  case config(ConfigRecord)
  case partitionChange(PartitionChangeRecord)
  case fenceBroker(FenceBrokerRecord)
  case unfenceBroker(UnfenceBrokerRecord)
  case removeTopic(RemoveTopicRecord)
  case userScramCredential(UserScramCredentialRecord)
  case featureLevel(FeatureLevelRecord)
  case clientQuota(ClientQuotaRecord)
  case producerIds(ProducerIdsRecord)
  case brokerRegistrationChange(BrokerRegistrationChangeRecord)
  case accessControlEntry(AccessControlEntryRecord)
  case removeAccessControlEntry(RemoveAccessControlEntryRecord)
  case noOp(NoOpRecord)
  case removeUserScramCredential(RemoveUserScramCredentialRecord)
  case beginTransaction(BeginTransactionRecord)
  case endTransaction(EndTransactionRecord)
  case abortTransaction(AbortTransactionRecord)
  case registerController(RegisterControllerRecord)
  case clearElr(ClearElrRecord)

  var message: any MetadataRecordMessage {
    switch self {
    case .registerBroker(let record): record
    case .unregisterBroker(let record): record
    case .topic(let record): record
    case .partition(let record): record
    case .config(let record): record
    case .partitionChange(let record): record
    case .fenceBroker(let record): record
    case .unfenceBroker(let record): record
    case .removeTopic(let record): record
    case .userScramCredential(let record): record
    case .featureLevel(let record): record
    case .clientQuota(let record): record
    case .producerIds(let record): record
    case .brokerRegistrationChange(let record): record
    case .accessControlEntry(let record): record
    case .removeAccessControlEntry(let record): record
    case .noOp(let record): record
    case .removeUserScramCredential(let record): record
    case .beginTransaction(let record): record
    case .endTransaction(let record): record
    case .abortTransaction(let record): record
    case .registerController(let record): record
    case .clearElr(let record): record
    }
  }

  /// Reads the body of a record of this type. Nil if we do not use the type.
  static func decode(
    _ type: UInt32, version: Int16, _ bytes: UnsafeRawBufferPointer, from position: Int
  ) throws(DecodeError) -> MetadataRecord? {
    switch type {
    case RegisterBrokerRecord.type: .registerBroker(try .decode(bytes, version: version, from: position))
    case UnregisterBrokerRecord.type: .unregisterBroker(try .decode(bytes, version: version, from: position))
    case TopicRecord.type: .topic(try .decode(bytes, version: version, from: position))
    case PartitionRecord.type: .partition(try .decode(bytes, version: version, from: position))
    case ConfigRecord.type: .config(try .decode(bytes, version: version, from: position))
    case PartitionChangeRecord.type: .partitionChange(try .decode(bytes, version: version, from: position))
    case FenceBrokerRecord.type: .fenceBroker(try .decode(bytes, version: version, from: position))
    case UnfenceBrokerRecord.type: .unfenceBroker(try .decode(bytes, version: version, from: position))
    case RemoveTopicRecord.type: .removeTopic(try .decode(bytes, version: version, from: position))
    case UserScramCredentialRecord.type: .userScramCredential(try .decode(bytes, version: version, from: position))
    case FeatureLevelRecord.type: .featureLevel(try .decode(bytes, version: version, from: position))
    case ClientQuotaRecord.type: .clientQuota(try .decode(bytes, version: version, from: position))
    case ProducerIdsRecord.type: .producerIds(try .decode(bytes, version: version, from: position))
    case BrokerRegistrationChangeRecord.type: .brokerRegistrationChange(try .decode(bytes, version: version, from: position))
    case AccessControlEntryRecord.type: .accessControlEntry(try .decode(bytes, version: version, from: position))
    case RemoveAccessControlEntryRecord.type: .removeAccessControlEntry(try .decode(bytes, version: version, from: position))
    case NoOpRecord.type: .noOp(try .decode(bytes, version: version, from: position))
    case RemoveUserScramCredentialRecord.type: .removeUserScramCredential(try .decode(bytes, version: version, from: position))
    case BeginTransactionRecord.type: .beginTransaction(try .decode(bytes, version: version, from: position))
    case EndTransactionRecord.type: .endTransaction(try .decode(bytes, version: version, from: position))
    case AbortTransactionRecord.type: .abortTransaction(try .decode(bytes, version: version, from: position))
    case RegisterControllerRecord.type: .registerController(try .decode(bytes, version: version, from: position))
    case ClearElrRecord.type: .clearElr(try .decode(bytes, version: version, from: position))
    default: nil
    }
  }
}
