import ClusterHost
import CommandLineTool
import JSON

/// `streamsocial profiles …`: names for clusters.
enum Profiles {
  static let command: Command = Command(
    "profiles", aliases: ["profile"], summary: "Name clusters, so that commands need no -b and --command-config",
    examples: [
      Example("streamsocial profiles create staging -b kafka-1:9092", "then add --profile staging to a command"),
      Example("streamsocial profiles list", "all profiles"),
    ],
    subcommands: [create, list, use, delete])

  static let name = Positional("NAME", help: "The profile")
  static let replace = Option.flag("replace", help: "Overwrite a profile of this name")
  static let none = Option.flag("none", help: "Use no profile by default")

  static let create: Command = Command(
    "create", aliases: ["add"], summary: "Save a cluster's addresses and client properties under a name",
    discussion: "The profile has the paths of --command-config and the registry's files, and no copy of their secrets.",
    positionals: [name],
    options: [SharedOptions.bootstrapServers.spec, SharedOptions.connectDirectory.spec, replace.spec]
      + RegistryOptions.options,
    examples: [
      Example("streamsocial profiles create prod -b kafka-1:9093 --command-config prod.properties", "a secure cluster")
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    let isNamed = arguments.has(SharedOptions.bootstrapServers) || arguments.has(SharedOptions.connectDirectory)
    guard isNamed || arguments.has(named: "command-config") && CommandConfig.servers != nil else {
      throw UsageError("name the cluster with --bootstrap-servers or --data-dir", path: arguments.path)
    }
    let store = try ProfileStore()
    guard arguments[replace] || !store.names.contains(name) else {
      throw ClusterError(.notPossible, "profile \(name) exists. To overwrite it, add --replace")
    }
    try store.save(
      ClusterProfile(
        name: name, servers: try SharedOptions.servers(arguments), commandConfig: CommandConfig.file,
        registryOptions: try RegistryOptions.forProfile(arguments)))
    Terminal.print("created \(name). Next: \(Shell.command("status --profile \(name)"))")
    return .success
  }

  static let list: Command = Command(
    "list", aliases: ["ls"], summary: "List all profiles", options: [SharedOptions.output.spec],
    examples: [Example("streamsocial profiles list", "the default one has a star")]
  ) { arguments in
    let store = try ProfileStore()
    let profiles = try store.names.map { try store.profile(named: $0) }
    let standard = store.defaultName
    if arguments[SharedOptions.output] == "json" {
      let rows = profiles.map { profile -> JSON in
        [
          "name": profile.name.json, "bootstrap_servers": profile.servers.json,
          "command_config": profile.commandConfig.json, "default": (profile.name == standard).json,
          "schema_registry": profile.registryOptions[RegistryOptions.url.spec.name].json,
        ]
      }
      Terminal.print(JSON.array(rows).text())
      return .success
    }
    var table = Table(["PROFILE", "DEFAULT", "BOOTSTRAP SERVERS", "COMMAND CONFIG", "SCHEMA REGISTRY"])
    for profile in profiles {
      table.add([
        profile.name, profile.name == standard ? "*" : "", profile.servers, profile.commandConfig ?? "-",
        profile.registryOptions[RegistryOptions.url.spec.name] ?? "-",
      ])
    }
    let advice = "There are no profiles. To create one: \(Shell.command("profiles create --help"))"
    Terminal.print(profiles.isEmpty ? advice : table.rendered())
    return .success
  }

  static let use: Command = Command(
    "use", summary: "Choose the profile for commands that name no cluster",
    discussion: "This holds for all your shells. For one shell, set STREAMSOCIAL_PROFILE instead.",
    positionals: [Positional("NAME", help: "The profile", optional: true)], options: [none.spec],
    examples: [
      Example("streamsocial profiles use staging", "`topics list` then lists the topics of staging"),
      Example("streamsocial profiles use --none", "back to the cluster in ./.streamsocial"),
    ]
  ) { arguments in
    guard arguments[none] == arguments.positionals.isEmpty else {
      throw UsageError("give either a profile's name or --none", path: arguments.path)
    }
    let name = arguments.positionals.first
    try ProfileStore().setDefault(name)
    Terminal.print("commands that name no cluster now use \(name.map { "profile \($0)" } ?? "no profile")")
    return .success
  }

  static let delete: Command = Command(
    "delete", aliases: ["rm", "remove"], summary: "Delete a profile, keeping its --command-config file",
    positionals: [name], examples: [Example("streamsocial profiles delete staging", "the cluster is not affected")]
  ) { arguments in
    try ProfileStore().delete(arguments.positionals[0])
    Terminal.print("deleted \(arguments.positionals[0])")
    return .success
  }
}
