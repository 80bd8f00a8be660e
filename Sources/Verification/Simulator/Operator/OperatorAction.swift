/// What the `Operator` does to a cluster: the steps of the guides, and the usual mistakes.
package enum OperatorAction: Sendable, CaseIterable {
  /// Restarts one node after the other, as for an upgrade.
  case restartInTurn
  /// Copies the directories, works on, and then returns to the copy.
  case goBackToCopy
  /// Tries a copy of the directories out while the original runs, with the same settings.
  case startCopyBeside
  /// Runs one node with the features turned off, or without the bucket.
  case giveOneNodeOtherSettings
  case turnFeaturesOffAndOn
  /// Runs `log download`, does without the bucket for a while, and then takes it again.
  case leaveBucketAndReturn
  /// Deletes the manifest of a topic that is not tiered.
  case deleteManifest
  /// Sets one machine's clock forward or back, and later corrects it.
  case setClockWrong
  /// Begins a drill without `--copy` while the cluster runs, on a machine whose clock is ahead.
  case restoreOverRunningCluster
  /// Loses `server.properties` with the machines, and starts the restored nodes a month later.
  case loseSettings
  /// Kills each command in the middle, and repeats it.
  case interruptCommands
}
