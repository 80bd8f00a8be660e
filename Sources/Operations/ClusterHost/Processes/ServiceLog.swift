import CommandLineTool
import KafkaClient
import Primitives
import ProcessResources

/// Messages of the platform's processes for their operator, on standard error.
public enum ServiceLog {
  private static let rotation = LogRotation.file.map { LogRotation(path: $0, kept: 1) }

  /// Writes a message. In a file, each line begins with the time.
  public static func say(_ name: String, _ text: String) {
    guard let rotation else { return Terminal.printError("\(name): \(text)") }
    Terminal.printError("\(Timestamp.wholeSeconds(milliseconds: WallClock.milliseconds)) \(name): \(text)")
    rotation.rotateIfFull()
  }
}
