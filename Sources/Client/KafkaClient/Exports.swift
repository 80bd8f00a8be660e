// Types in the public interface, so that other packages only need `import KafkaClient`.
@_exported import enum Primitives.ErrorCode
@_exported import struct Primitives.PartitionID
@_exported import struct Primitives.TopicPartition
@_exported import typealias Primitives.TopicID
@_exported import struct Security.AccessControlEntry
@_exported import struct Security.AccessControlFilter
@_exported import enum Security.AclOperation
@_exported import enum Security.AclPermissionType
@_exported import enum Security.PatternType
@_exported import struct Security.ResourcePattern
@_exported import enum Security.ResourceType
@_exported import enum Security.ScramMechanism
