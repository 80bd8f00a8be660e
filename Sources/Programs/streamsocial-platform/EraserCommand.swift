import ClusterHost
import CommandLineTool
import Consumers
import Eraser
import KafkaClient

/// `streamsocial-platform eraser`: continuous erasure, in the foreground.
enum EraserCommand {
  static let command: Command = Command(
    "eraser", summary: "Continuously erase deleted posts and accounts from the logs and materialized views",
    discussion: """
      Does what `streamsocial erase` does, whenever a step is due. This moves the start of the platform's topics. It may run
      on several machines. With SQLite, run it where the results are.
      """,
    options: [
      ConsumerCommand.bootstrapServers.spec, ConsumerCommand.dataDirectory.spec,
      ConsumerCommand.createTopics.hidden().spec,
    ]
      + EraserOptions.specs + ResultOptions.options,
    examples: [Example("streamsocial-platform eraser", "for the platform in ./.streamsocial")]
  ) { arguments in
    let directory = arguments[ConsumerCommand.dataDirectory]
    let results = try ResultOptions.place(arguments, dataDirectory: directory) {
      ServiceLog.say(LocalPlatform.eraser, $0)
    }
    let options = try EraserOptions(
      arguments, servers: ConsumerCommand.servers(arguments), results: results, dataDirectory: directory)
    CommandConfig.logLogins(of: LocalPlatform.eraser)
    let stop = Signals.terminationFlag()
    await WorkerThread.run {
      let eraser = Eraser(options) { stop.isRaised }
      let errorFile = EraserErrorFile(inDataDirectory: directory)
      eraser.runContinuously(say: { ServiceLog.say(LocalPlatform.eraser, $0) }, reportError: errorFile.note)
      errorFile.note(nil)
    }
    return .success
  }
}
