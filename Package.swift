// swift-tools-version: 6.2
import Foundation
import PackageDescription

// These builds exist:
//
// | build      | made by                    | what differs                                                    |
// |------------|----------------------------|-----------------------------------------------------------------|
// | quick      | ./streamsocial, the tests  | Only the modules in `optimized` are optimized.                  |
// | optimized  | scripts/build --shipped    | OPTIMIZE_ALL: every module is, for packages and benchmarks.     |
// | simulation | scripts/simulate           | OPTIMIZE_ALL, and the trait `PlantedFlaws`.                     |
// | debug      | scripts/test TARGET        | Only the modules in `alwaysOptimized` are optimized.            |
// | fetched    | a package that uses ours   | It has only the two libraries, and none of our compiler flags.  |
//
// ONLY_PROGRAMS and TESTS leave targets out, and STREAMSOCIAL_COMMIT is for `--version`.

/// Whether SwiftPM has fetched this package because another package depends on it. SwiftPM then suppresses all
/// warnings. Some of its versions cannot do this if a target treats warnings as errors.
let isFetched = ["/checkouts/", "/registry/downloads/"].contains { folder in
  let path = Context.packageDirectory
  guard let workspace = path.range(of: folder, options: .backwards).map({ path[..<$0.lowerBound] }) else { return false }
  // A user's own folder may have the same name. On the first fetch, the state file does not exist yet.
  return workspace.hasSuffix("/.build") || workspace.hasSuffix("/SourcePackages")
    || ["workspace-state.json", ".lock"].contains { FileManager.default.fileExists(atPath: "\(workspace)/\($0)") }
}

/// All targets use Swift 6 and treat warnings as errors.
let strict: [SwiftSetting] = (isFetched ? [] : [.treatAllWarnings(as: .error)]) + [.swiftLanguageMode(.v6)]

/// For modules whose tests use internal declarations. Release builds need this, too, because the tests run on them.
let testable: [SwiftSetting] = strict + (isFetched ? [] : [.unsafeFlags(["-enable-testing"])])

func library(
  _ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [], settings: [SwiftSetting] = strict
) -> Target {
  .target(name: name, dependencies: dependencies, exclude: exclude, swiftSettings: settings)
}

/// Swift's own optimizer without LLVM's. Code that mostly handles collections is about as fast, and compiles sooner.
let halfOptimized = ["-Osize", "-Xfrontend", "-disable-llvm-optzns"]

/// Tests that compute much themselves are optimized. For all others, the compiler would take longer than it saves.
let optimizedTests: Set = [
  "CommitLogTests", "PrimitivesTests", "RecordsTests", "SocialTests", "StructureTests",
]

func tests(_ name: String, _ dependencies: [Target.Dependency], resources: [Resource] = []) -> Target {
  .testTarget(
    name: name, dependencies: dependencies + ["ProjectFiles"], exclude: [], resources: resources,
    swiftSettings: strict + [
      .unsafeFlags(optimizedTests.contains(name) ? halfOptimized : ["-Onone"], .when(configuration: .release))
    ])
}

/// The folder of Homebrew's packages. Nil on other systems than macOS.
#if os(macOS)
  #if arch(arm64)
    let homebrew: String? = "/opt/homebrew/opt"
  #else
    let homebrew: String? = "/usr/local/opt"
  #endif
#else
  let homebrew: String? = nil
#endif

func system(_ name: String, pkgConfig: String?, apt: String, brew: String) -> Target {
  .systemLibrary(
    name: name, path: "Sources/Host/\(name)", pkgConfig: pkgConfig,
    providers: [.apt([apt]), .brew([brew])])
}

/// Each target of a part has a folder of its name in the part's folder.
func part(_ folder: String, _ targets: [Target]) -> [Target] {
  for target in targets { target.path = "\(folder)/\(target.name)" }
  return targets
}

let systemLibraries: [Target] = [
  system("CUV", pkgConfig: "libuv", apt: "libuv1-dev", brew: "libuv"),
  system("CRDKafka", pkgConfig: "rdkafka", apt: "librdkafka-dev", brew: "librdkafka"),
  system("CSQLite", pkgConfig: "sqlite3", apt: "libsqlite3-dev", brew: "sqlite"),
  system("CPostgres", pkgConfig: "libpq", apt: "libpq-dev", brew: "libpq"),
  system("CICU", pkgConfig: "icu-i18n", apt: "libicu-dev", brew: "icu4c"),
  system("CMicroHTTPD", pkgConfig: "libmicrohttpd", apt: "libmicrohttpd-dev", brew: "libmicrohttpd"),
  system("CExpat", pkgConfig: "expat", apt: "libexpat1-dev", brew: "expat"),
  system("CCSV", pkgConfig: nil, apt: "libcsv-dev", brew: "libcsv"),
  system("CZlib", pkgConfig: "zlib", apt: "zlib1g-dev", brew: "zlib"),
  system("CLZ4", pkgConfig: "liblz4", apt: "liblz4-dev", brew: "lz4"),
  system("CZstd", pkgConfig: "libzstd", apt: "libzstd-dev", brew: "zstd"),
  system("CSnappy", pkgConfig: homebrew == nil ? "snappy" : nil, apt: "libsnappy-dev", brew: "snappy"),
  // Not through pkg-config, which would link it. It is loaded at its first use.
  system("CCurl", pkgConfig: nil, apt: "libcurl4-openssl-dev", brew: "curl"),
  system("CAvro", pkgConfig: homebrew == nil ? nil : "avro-c", apt: "libavro-dev", brew: "avro-c"),
  system("COpenSSL", pkgConfig: "openssl", apt: "libssl-dev", brew: "openssl@3"),
  system("CLibSSL", pkgConfig: "libssl", apt: "libssl-dev", brew: "openssl@3"),
]

// MARK: All modules, and what each may import. `StructureTests` checks the imports.

/// What all parts share.
let base: [Target] = part(
  "Sources/Base",
  [
    library("Primitives", ["Libc"]),
    library("Machine", ["Primitives"]),
    library("JSON", ["Primitives"]),
    library("BrokerMetrics", ["Primitives"], settings: testable),
    library("Secrets", ["Primitives", "Libc"]),
    .target(name: "CRelease"),
  ])

/// Kafka's formats, settings and rules of access.
let formats: [Target] = part(
  "Sources/Protocol",
  [
    library("WireFormat", ["Primitives"]),
    library("Wire", ["Primitives", "WireFormat"]),
    library("Records", ["Primitives", "CCRC32C", "CZlib", "CLZ4", "CZstd", "CSnappy"]),
    library("Settings", ["Primitives"]),
    library("Patterns", ["CRE2"]),
    library("WebTokens", ["Primitives", "JSON", "Signatures"]),
    library("Security", ["Primitives", "Signatures", "Wire"], settings: testable),
  ])

/// KRaft, the controller and the cluster metadata.
let controlPlane: [Target] = part(
  "Sources/Cluster/ControlPlane",
  [
    library("Consensus", ["Primitives"]),
    library(
      "Quorum",
      [
        "Primitives", "Machine", "BrokerMetrics", "Wire", "Records", "Settings", "Security", "Metadata", "CommitLog",
        "Consensus", "Controller", "Peers", "JSON",
      ], settings: testable),
    library("Controller", ["Primitives", "Wire", "Settings", "Security", "Metadata", "Histories"], settings: testable),
    library("Metadata", ["Primitives", "Wire", "Settings", "Security"], settings: testable),
    library("Redundancy", ["Primitives", "Wire", "Settings"]),
  ])

/// Partition logs and the write-ahead journal.
let storage: [Target] = part(
  "Sources/Cluster/Storage",
  [
    library("CommitLog", ["Primitives", "Machine", "Records", "Settings"]),
    library(
      "LogStore", ["Primitives", "Machine", "Settings", "Metadata", "CommitLog", "Journaling", "Records", "Redundancy"],
      settings: testable),
    library("Journaling", ["Primitives", "Machine", "Records", "Metadata", "CommitLog"], settings: testable),
  ])

/// Partition leaders, followers and the connections between brokers.
let dataPlane: [Target] = part(
  "Sources/Cluster/DataPlane",
  [
    library(
      "Partitions",
      [
        "Primitives", "Machine", "BrokerMetrics", "Wire", "Records", "Settings", "Metadata", "CommitLog", "LogStore",
        "Journaling", "Replication", "Peers", "Tiering", "Histories", "Redundancy",
      ], settings: testable),
    library("Replication", ["Primitives"]),
    library("Peers", ["Primitives", "Machine", "Wire", "Security", "WebTokens", "Secrets"], settings: testable),
  ])

/// Consumer groups, transactions and share groups.
let coordinators: [Target] = part(
  "Sources/Cluster/Coordinators",
  [
    library(
      "Coordination", ["Primitives", "Machine", "Records", "CommitLog", "Partitions"], settings: testable),
    library("Groups", ["Primitives", "Wire", "Settings"], settings: testable),
    library("Transactions", ["Primitives", "Wire", "Settings"], settings: testable),
    library("Sharing", ["Primitives", "Wire", "Settings"], settings: testable),
  ])

/// Tiered storage, backup and restore.
let remoteStorage: [Target] = part(
  "Sources/Cluster/RemoteStorage",
  [
    library("Tiering", ["Primitives", "Machine", "Records", "CommitLog", "Histories"], settings: testable),
    library("Histories", ["Primitives", "Records", "Settings"]),
    library(
      "BackupRounds",
      [
        "Primitives", "Machine", "Wire", "Records", "Settings", "Metadata", "CommitLog", "Quorum",
        "Partitions", "Histories", "Tiering", "LogStore", "Redundancy",
      ]),
    library(
      "Backup",
      [
        "Primitives", "Machine", "JSON", "Wire", "Records", "Settings", "Metadata", "CommitLog", "Consensus", "Quorum",
        "Histories", "Tiering", "BackupRounds", "Sharing", "LogStore", "Redundancy", "NodeConfiguration",
      ], settings: testable),
  ])

/// Replication between clusters.
let mirrors: [Target] = part(
  "Sources/Cluster/Mirrors",
  [
    library("Mirroring", ["Primitives", "Wire", "Records", "Settings", "Security", "Histories"]),
    library(
      "MirrorLinks",
      [
        "Primitives", "Machine", "Wire", "Records", "Settings", "Security", "WebTokens", "Metadata", "CommitLog",
        "Controller", "Groups", "Peers", "Partitions", "Mirroring", "LogStore", "Redundancy",
      ]),
  ])

/// The request handlers and the process around them.
let server: [Target] = part(
  "Sources/Cluster/Server",
  [
    library(
      "NodeConfiguration",
      ["Primitives", "Machine", "Wire", "Settings", "Security", "WebTokens", "CommitLog", "Consensus", "Quorum"],
      settings: testable),
    library(
      "Broker",
      [
        "MirrorLinks", "BackupRounds",
        "Primitives", "Machine", "BrokerMetrics", "Wire", "Records", "Settings", "Security", "Metadata", "CommitLog",
        "LogStore", "Consensus", "Controller", "Groups", "Transactions", "Peers", "Quorum", "Partitions", "Histories",
        "Coordination", "Patterns", "ProcessResources", "Signatures", "Mirroring", "Tiering", "JSON", "WebTokens",
        "Secrets", "Redundancy", "Sharing", "NodeConfiguration",
      ], settings: testable),
    library(
      "BrokerProcess",
      [
        "IdentityProviders", "Backup", "BackupRounds", "CommandLineTool",
        "Broker", "CommitLog", "EventLoop", "HTTPServer", "Machine", "BrokerMetrics", "PosixFiles", "Primitives",
        "ProcessResources", "Libc", "CRelease", "S3", "Settings", "JSON", "Secrets", "NodeConfiguration",
      ], settings: testable),
  ])

let cluster: [Target] = [controlPlane, storage, dataPlane, coordinators, remoteStorage, mirrors, server].flatMap { $0 }

/// The libraries for other Swift programs, and the questions that our own commands ask a cluster.
let client: [Target] = part(
  "Sources/Client",
  [
    library(
      "KafkaClient",
      [
        "Primitives", "Wire", "Records", "TLS", "Security", "Settings", "WebTokens", "IdentityProviders", "CRDKafka",
        "Secrets",
      ]),
    library(
      "ClusterQueries", ["Primitives", "Wire", "Records", "Settings", "Security"], settings: testable),
    library(
      "ClusterConnection",
      ["ClusterQueries", "KafkaClient", "Primitives", "Wire", "Settings", "Libc"]),
    library(
      "KafkaTestCluster",
      ["Broker", "EventLoop", "Machine", "PosixFiles", "Primitives", "ProcessResources", "NodeConfiguration"]),
  ])

/// The social network, which uses a cluster only through Kafka's protocol.
let platform: [Target] = part(
  "Sources/Platform",
  [
    library("Social", ["Primitives", "JSON"]),
    library("TopicRules", ["KafkaClient", "Settings", "Wire"]),
    library("Visibility", ["Social", "Primitives"]),
    library("SQLiteResults", ["Sinks", "Database", "PosixFiles", "Social", "Language", "Primitives", "Libc", "JSON"]),
    library("PostgresResults", ["Sinks", "Database", "Postgres", "Social", "Language", "Primitives", "Libc"]),
    library("Results", ["SQLiteResults", "PostgresResults", "Sinks", "Database", "Social"]),
    library(
      "Feeds", ["Primitives", "Sinks", "Visibility", "Social", "Language", "Database", "JSON"], settings: testable),
    library("Language", ["ICU"]),
    library(
      "Sinks",
      [
        "Visibility", "Database", "Postgres", "PosixFiles", "Social", "Language", "Primitives", "Libc", "JSON",
        "Signatures",
      ]),
    library(
      "Importer", ["Libc", "Database", "ICU", "Social", "JSON", "Primitives", "CCSV", "CStrptime"], settings: testable),
    library(
      "Erasure",
      [
        "Sinks", "SQLiteResults", "Database", "Social", "Language", "JSON", "Primitives", "ClusterQueries", "Settings",
        "Records", "Wire",
      ]),
    library(
      "BrokerLogs",
      [
        "Erasure", "Sinks", "Database", "Social", "KafkaClient", "ClusterConnection", "Redundancy", "Records", "Wire",
        "JSON", "Primitives",
      ]),
    library(
      "Eraser",
      [
        "Erasure", "BrokerLogs", "Consumers", "Importer", "Results", "SQLiteResults", "PostgresResults", "Sinks",
        "Social", "ClusterQueries", "ClusterConnection",
        "KafkaClient", "Records", "Wire", "CommandLineTool", "Primitives",
      ]),
    library(
      "Consumers",
      [
        "Erasure", "BrokerLogs", "SQLiteResults", "PostgresResults", "Results", "Sinks", "Database", "Postgres",
        "Social", "KafkaClient", "Records", "CommandLineTool", "Primitives", "TopicRules",
      ]),
    library(
      "Gateway",
      [
        "WebTokens", "IdentityProviders", "WebClient", "PostgresResults",
        "Results",
        "Feeds", "Visibility", "BrokerLogs", "Erasure", "Wire",
        "HTTPServer", "EventLoop", "Machine", "KafkaClient", "Sinks", "Database", "Social", "Signatures",
        "BrokerMetrics", "ProcessResources", "Primitives", "JSON", "CGatewayWeb", "Language", "Records", "Postgres",
      ],
      exclude: ["Web", "openapi.json"], settings: testable),
    .target(name: "CGatewayWeb"),
  ])

/// Starting, watching and judging a cluster.
let operations: [Target] = part(
  "Sources/Operations",
  [
    library(
      "Monitor",
      [
        "Primitives", "JSON", "Wire", "Records", "KafkaClient", "CommandLineTool", "BrokerMetrics", "Signatures",
        "WebClient", "Redundancy", "ClusterConnection", "TopicRules",
      ],
      settings: testable),
    library(
      "Dashboard",
      [
        "HTTPServer", "EventLoop", "Monitor", "KafkaClient", "BrokerMetrics", "Wire", "Records", "Primitives",
        "CDashboardWeb", "TopicRules", "Administration", "RecordInspection", "CommandLineTool",
      ],
      exclude: ["Web"]),
    .target(name: "CDashboardWeb"),
    library(
      "ClusterHost",
      [
        "Primitives", "JSON", "Machine", "PosixFiles", "ProcessResources", "KafkaClient", "TLS", "CommandLineTool",
        "Wire", "Security", "Secrets", "ClusterConnection",
      ],
      settings: testable),
    library(
      "Takeover", ["Primitives", "Wire", "Records", "Settings", "Security", "Mirroring", "ClusterQueries"],
      settings: testable),
    library(
      "Administration", ["Primitives", "Wire", "Records", "Settings", "KafkaClient", "CommandLineTool"],
      settings: testable),
    library("CommandLineTool", ["Primitives", "JSON"], settings: testable),
    library(
      "RecordInspection",
      ["CommandLineTool", "SchemaFormats", "WebClient", "Records", "JSON", "Primitives", "CByteSearch"]),
  ])

/// Load, faults, simulations, and the checker that judges them.
let verification: [Target] = part(
  "Sources/Verification",
  [
    library("Checker", ["Primitives"]),
    library("CheckerInput", ["Checker", "JSON", "Language"]),
    library(
      "Lab",
      [
        "Erasure", "BrokerLogs", "ClusterConnection",
        "PostgresResults",
        "SQLiteResults",
        "Results",
        "Primitives", "Social", "Checker", "CheckerInput", "KafkaClient", "ClusterHost", "CommandLineTool", "Consumers",
        "Sinks", "Database", "JSON", "Settings", "Wire",
      ], settings: testable),
    library("SimulatedMachine", ["Machine", "Primitives"]),
    library(
      "Simulator",
      [
        "ClusterQueries", "Erasure", "Sinks", "Social", "Backup",
        "Primitives", "Machine", "SimulatedMachine", "Wire", "Records", "CommitLog", "Consensus", "Controller",
        "Metadata", "Groups", "Peers", "Checker", "Broker", "Settings", "Security", "Takeover", "Redundancy", "Tiering",
        "LogStore", "Sharing", "NodeConfiguration",
      ]),
    library(
      "ConsumerSimulator",
      [
        "Erasure", "Results", "PostgresResults", "SQLiteResults", "Feeds", "Visibility", "Simulator", "Sinks",
        "Database", "Postgres", "Social", "Checker", "CheckerInput", "Primitives",
      ]),
  ])

/// The operating system and C libraries, each behind a thin Swift face.
let host: [Target] = part(
  "Sources/Host",
  [
    library("Libc"),
    library("EventLoop", ["Machine", "Primitives", "TLS", "CUV"], settings: testable),
    library("PosixFiles", ["Machine", "Primitives", "CLinuxFiles"]),
    library("HTTPServer", ["EventLoop", "Machine", "Primitives", "JSON", "CMicroHTTPD"], settings: testable),
    library("WebClient", ["CCurl", "Libc", "Primitives", "Secrets"], settings: testable),
    library(
      "S3",
      ["CExpat", "JSON", "Libc", "Machine", "Primitives", "Records", "Secrets", "Settings", "Signatures", "WebClient"],
      settings: testable),
    library("IdentityProviders", ["WebClient", "WebTokens", "JSON", "Primitives", "Libc", "Secrets", "TLS"]),
    library("TLS", ["Primitives", "CLibSSL"]),
    library("Signatures", ["COpenSSL"]),
    library("Database", ["CSQLite"]),
    library("Postgres", ["CPostgres", "Database", "Primitives", "Secrets"]),
    library("ICU", ["CUnicode"]),
    // From ICU 76 on, pkg-config's `icu-i18n` no longer links `icuuc`.
    .target(name: "CUnicode", dependencies: ["CICU"], linkerSettings: [.linkedLibrary("icuuc")]),
    library("ProcessResources", ["BrokerMetrics", "Primitives"]),
    // Not through pkg-config: SwiftPM refuses the compiler flags that RE2 lists there.
    .target(name: "CRE2", linkerSettings: [.linkedLibrary("re2")]),
    library("SchemaFormats", ["CAvro", "CProtobuf", "JSON", "Libc", "Primitives"]),
    .target(name: "CProtobuf"),
    .target(name: "CByteSearch"),
    .target(name: "CCRC32C"),
    .target(name: "CLinuxFiles"),
    .target(name: "CProcesses"),
    .target(name: "CStrptime"),
  ])

/// The executables. `simulate` is not shipped.
let programs: [Target] = part(
  "Sources/Programs",
  [
    .executableTarget(
      name: "streamsocial",
      dependencies: [
        "BrokerProcess", "WebClient", "CRelease", "CProcesses", "Eraser", "Erasure", "ClusterQueries",
        "ClusterConnection", "PostgresResults", "Results",
        "CommandLineTool", "ClusterHost", "Consumers", "KafkaClient", "Lab", "Monitor", "Dashboard", "HTTPServer",
        "Sinks", "Social", "Primitives", "Wire", "Security", "Records", "CommitLog", "PosixFiles", "Machine", "JSON",
        "Importer", "Settings", "Postgres", "Database", "Mirroring", "Takeover", "Redundancy", "Secrets",
        "TopicRules", "Administration", "RecordInspection",
      ], swiftSettings: strict),
    .executableTarget(name: "streamsocial-broker", dependencies: ["BrokerProcess"], swiftSettings: strict),
    .executableTarget(
      name: "streamsocial-platform",
      dependencies: [
        "WebTokens", "PostgresResults",
        "Eraser", "Gateway", "Consumers", "Sinks", "KafkaClient", "ClusterHost", "CommandLineTool", "ProcessResources",
        "Primitives", "Social", "CRelease", "Secrets", "PosixFiles",
      ],
      swiftSettings: strict),
    .executableTarget(
      name: "simulate", dependencies: ["Simulator", "ConsumerSimulator", "CommandLineTool", "Primitives", "CRelease"],
      swiftSettings: strict),
  ])

let benchmarks: [Target] = [
  .executableTarget(
    name: "platform-benchmark", dependencies: ["SQLiteResults", "Results", "Feeds", "Sinks", "Social", "Primitives"],
    path: "Benchmarks/platform",
    swiftSettings: strict)
]

let modules = base + formats + cluster + client + platform + operations + verification + host + programs + benchmarks

/// These modules touch every byte, and seldom change. Debug builds optimize them, too, so that tests run in seconds.
let alwaysOptimized: Set = ["Primitives", "JSON", "WireFormat", "Records", "SimulatedMachine", "Checker"]

/// The first start waits for a release build, and the optimizer takes three quarters of a module's time. So only the
/// modules that work for each record or request get it. A module joins this list when a profile shows it.
let optimized = alwaysOptimized.union([
  "Machine", "BrokerMetrics", "Settings",
  "Broker", "MirrorLinks", "BackupRounds", "Partitions", "CommitLog", "Journaling", "Replication", "Consensus",
  "Sharing",
  "KafkaClient", "CommandLineTool", "RecordInspection", "SchemaFormats",
  "Social", "Language", "Visibility", "Sinks", "SQLiteResults", "PostgresResults", "Feeds", "Gateway", "Importer",
  "CheckerInput", "Lab",
  "EventLoop", "PosixFiles", "HTTPServer", "TLS", "Signatures", "Database", "Postgres", "ICU",
])

/// Packages and images are built once and run for long, so `scripts/build --shipped` optimizes every module.
let optimizesAll = Context.environment["OPTIMIZE_ALL"] != nil

for module in modules where !isFetched {
  // Backtraces need only functions and lines. Without `-Xfrontend`, SwiftPM's own `-g` would win.
  var flags = ["-Xfrontend", "-gline-tables-only"]
  if !optimizesAll, !optimized.contains(module.name) { flags.append("-Onone") }
  module.swiftSettings?.append(.unsafeFlags(flags, .when(configuration: .release)))
  if alwaysOptimized.contains(module.name) {
    module.swiftSettings?.append(.unsafeFlags(["-O"], .when(configuration: .debug)))
  }
}

// The commit for `--version`, from `scripts/commit`. Only the step that links a program gets it: see `release.c`.
if !isFetched, let commit = Context.environment["STREAMSOCIAL_COMMIT"], !commit.isEmpty {
  func naming(_ build: String, _ configuration: BuildConfiguration) -> LinkerSetting {
    let source = "\(Context.packageDirectory)/Sources/Base/CRelease/release.c"
    let words = ["-fPIC", "-DCOMMIT=\"\(commit).\(build)\"", source]
    return .unsafeFlags(words.flatMap { ["-Xclang-linker", $0] }, .when(configuration: configuration))
  }
  for program in programs {
    program.linkerSettings = [naming(optimizesAll ? "optimized" : "quick", .release), naming("debug", .debug)]
  }
}

let testParts: [[Target]] = [
  part(
    "Tests/Support",
    [
      .target(name: "KafkaVectors", dependencies: ["ProjectFiles", "Wire"], swiftSettings: strict),
      .target(name: "HTTPTestClient", swiftSettings: strict),
      .target(
        name: "PartitionBench",
        dependencies: [
          "Partitions", "LogStore", "CommitLog", "Metadata", "Peers", "Machine", "Primitives", "Settings",
          "SimulatedMachine", "Wire",
        ], swiftSettings: strict),
      .target(name: "ProjectFiles", swiftSettings: strict),
    ]),
  part(
    "Tests/Base",
    [
      tests("PrimitivesTests", ["Primitives"]),
      tests("JSONTests", ["JSON"]),
      tests("SecretsTests", ["Secrets"]),
      tests("BrokerMetricsTests", ["BrokerMetrics"]),
      tests("MachineTests", ["EventLoop", "Machine", "PosixFiles", "SimulatedMachine"]),
    ]),
  part(
    "Tests/Protocol",
    [
      tests("WireTests", ["KafkaVectors", "Wire"]),
      tests("SettingsTests", ["Settings"]),
      tests("PatternsTests", ["Patterns"]),
      tests("SecurityTests", ["KafkaVectors", "Security"]),
      tests("WebTokensTests", ["WebTokens"]),
      tests("RecordsTests", ["Records"]),
    ]),
  part(
    "Tests/Cluster",
    [
      tests("CommitLogTests", ["CommitLog", "SimulatedMachine", "PosixFiles"]),
      tests("ConsensusTests", ["Consensus", "Simulator"]),
      tests("ControllerTests", ["Controller"]),
      tests("RedundancyTests", ["Redundancy"]),
      tests("ReplicationTests", ["Replication"]),
      tests("TransactionsTests", ["Transactions"]),
      tests("SharingTests", ["Sharing"]),
      tests("GroupsTests", ["Groups"]),
      tests("LogStoreTests", ["LogStore", "SimulatedMachine"]),
      tests("MirroringTests", ["Mirroring"]),
      tests("TieringTests", ["Tiering"]),
      tests("BackupTests", ["Backup", "Broker", "SimulatedMachine"]),
      tests("PeersTests", ["Peers"]),
      tests("QuorumTests", ["Quorum", "PosixFiles", "SimulatedMachine"]),
      tests("PartitionsTests", ["Partitions", "PartitionBench"]),
      tests("CoordinationTests", ["Coordination", "PartitionBench"]),
      tests("BrokerTests", ["Broker", "BrokerProcess", "SimulatedMachine"]),
      tests("NodeTests", ["Simulator"]),
    ]),
  part(
    "Tests/Client",
    [
      tests("KafkaClientTests", ["KafkaClient", "EventLoop"]),
      tests("KafkaTestClusterTests", ["KafkaTestCluster", "KafkaClient"]),
    ]),
  part(
    "Tests/Platform",
    [
      tests("SocialTests", ["Social"]),
      tests("LanguageTests", ["Language", "ICU", "CUnicode"]),
      tests("ImporterTests", ["Importer"]),
      tests("SinksTests", ["Sinks", "ConsumerSimulator"]),
      tests("ConsumersTests", ["Feeds", "Consumers", "KafkaTestCluster"]),
      tests("GatewayTests", ["Gateway"]),
    ]),
  part(
    "Tests/Operations",
    [
      tests("DashboardTests", ["Dashboard", "HTTPTestClient", "Records"]),
      tests("MonitorTests", ["Monitor", "HTTPTestClient"]),
      tests("TakeoverTests", ["Takeover"]),
      tests("AdministrationTests", ["Administration"]),
      tests("CommandLineToolTests", ["CommandLineTool"]),
      tests("ClusterHostTests", ["ClusterHost", "HTTPTestClient"]),
    ]),
  part(
    "Tests/Verification",
    [
      .target(
        name: "HostileBytes",
        dependencies: [
          "KafkaVectors", "Primitives", "Machine", "SimulatedMachine", "Wire", "Settings", "Records", "CommitLog",
          "Consensus", "Controller", "Groups", "Transactions", "Metadata", "Quorum", "Broker", "NodeConfiguration",
        ], swiftSettings: strict),
      .executableTarget(
        name: "hostile-bytes", dependencies: ["HostileBytes"], swiftSettings: strict),
      tests("HostileBytesTests", ["HostileBytes"]),
      tests("SimulatorTests", ["Simulator"]),
      tests("CheckerTests", ["Checker"]),
      tests("LabTests", ["Lab", "KafkaTestCluster"]),
      tests("StructureTests", []),
    ]),
  part(
    "Tests/Host",
    [
      tests("DatabaseTests", ["Database"]),
      tests("EventLoopTests", ["EventLoop"]),
      tests("S3Tests", ["S3"]),
      tests("TLSTests", ["TLS", "EventLoop"]),
      tests("HTTPServerTests", ["HTTPServer", "HTTPTestClient"]),
    ]),
]
let testTargets = testParts.flatMap { $0 }

/// `TESTS=WireTests,GroupsTests` builds only these tests beside the products. See `scripts/test --help`.
let chosenTests = Context.environment["TESTS"].map { $0.split(separator: ",").map(String.init) }

let allTargets = systemLibraries + modules + testTargets

// pkg-config tells nothing usable about Homebrew's snappy, libcsv and RE2, and the compiler does not search there.
if let homebrew {
  for target in allTargets {
    switch target.name {
    case "CSnappy": target.path = "Sources/Host/CSnappy/Homebrew"
    case "Records": target.linkerSettings = [.unsafeFlags(["-L\(homebrew)/snappy/lib"])]
    case "CCSV": target.path = "Sources/Host/CCSV/Homebrew"
    case "Importer": target.linkerSettings = [.unsafeFlags(["-L\(homebrew)/libcsv/lib"])]
    case "CRE2":
      target.cxxSettings = [.unsafeFlags(["-I\(homebrew)/re2/include", "-I\(homebrew)/abseil/include"])]
      target.linkerSettings = (target.linkerSettings ?? []) + [.unsafeFlags(["-L\(homebrew)/re2/lib"])]
    default: break
    }
  }
}

// libavro and libprotobuf are linked statically, because loading them would slow down the start of every command.
for target in allTargets {
  switch (target.name, homebrew) {
  case ("SchemaFormats", nil):
    target.linkerSettings = [":libavro.a", ":libjansson.a", ":libprotobuf.a"].map { .linkedLibrary($0) }
  case ("CProtobuf", let homebrew?):
    target.cxxSettings = [.unsafeFlags(["-I\(homebrew)/protobuf/include", "-I\(homebrew)/abseil/include"])]
    // libprotobuf loads the many libraries of Abseil that its headers refer to.
    let lookup = ["-Xlinker", "-undefined", "-Xlinker", "dynamic_lookup"]
    target.linkerSettings = [.linkedLibrary("protobuf"), .unsafeFlags(["-L\(homebrew)/protobuf/lib"] + lookup)]
  default: break
  }
}

/// The libraries that other packages can use.
let sharedLibraries = ["KafkaClient", "KafkaTestCluster"]

/// The programs that users get.
let shippedPrograms = ["streamsocial", "streamsocial-broker", "streamsocial-platform"]

/// `ONLY_PROGRAMS=1 swift build` builds these three in one run, and needs no folder but `Sources`. The image uses it.
let onlyPrograms = !isFetched && Context.environment["ONLY_PROGRAMS"] != nil

/// The targets with these names, and everything that they depend on.
func needed(_ names: [String], of all: [Target]) -> [Target] {
  var found = Set(names)
  var waiting = names
  while let name = waiting.popLast() {
    for case .byNameItem(let dependency, _) in all.first(where: { $0.name == name })?.dependencies ?? []
    where found.insert(dependency).inserted {
      waiting.append(dependency)
    }
  }
  return all.filter { found.contains($0.name) }
}

// Tests list only their topmost modules, and may import everything below these.
for target in testTargets where target.isTest {
  target.dependencies = needed([target.name], of: allTargets).filter { !$0.isTest }.map { .byName(name: $0.name) }
}

/// Allows simulations to break rules on purpose, to check that they notice (`Primitives/Flaw.swift`). Shipped programs
/// are built without this trait. `scripts/simulate` makes a separate build with it.
let plantedFlaws = Trait.trait(name: "PlantedFlaws", description: "Rules that simulations can break on purpose")

/// In a program, all targets need different names. So other packages only see the targets that they need.
let wantedTargets: [String]? =
  if isFetched {
    sharedLibraries
  } else if onlyPrograms {
    shippedPrograms
  } else {
    chosenTests.map { $0 + sharedLibraries + shippedPrograms }
  }

let package = Package(
  name: "StreamSocial",
  platforms: [.macOS(.v15)],
  products: (onlyPrograms ? [] : sharedLibraries).map { Product.library(name: $0, targets: [$0]) }
    + (isFetched ? [] : shippedPrograms).map { Product.executable(name: $0, targets: [$0]) },
  traits: [plantedFlaws],
  targets: wantedTargets.map { needed($0, of: allTargets) } ?? allTargets,
  cxxLanguageStandard: .cxx17
)
