import ClusterHost
import Primitives
import Settings

/// `up` writes the nodes' files anew at each start, so a start without the bucket's options ends the backup.
enum ForgottenBucket {
  /// Nil unless the files of the last start have a bucket, and the options do not say whether there is one.
  static func warning(for options: ClusterOptions) -> String? {
    let enable = Setting.remoteLogStorageSystemEnable
    guard !options.brokerProperties.contains(where: { $0.name == enable.name }), let broker = options.brokerIDs.first,
      let text = LocalFiles.read("\(options.directory(of: broker))/server.properties")
    else { return nil }
    let last = PropertiesFile(text).entries.last { $0.key == enable.name }
    guard last.flatMap({ enable.usable($0.value) })?.flag == true else { return nil }
    return
      "warning: this cluster had a bucket, but starts without it, so nothing is backed up. To keep the bucket, run "
      + "`\(ClusterPlace.directory(options.dataDirectory).command("down"))`, and give `up` its --broker-property options"
  }
}
