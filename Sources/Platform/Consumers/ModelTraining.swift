import KafkaClient
import Results
import Sinks
import Synchronization

/// Trains the model for recommendations regularly, on another thread, while the consumer continues.
///
/// Nobody waits for this thread. If the process ends during a training, the old model stays.
final class ModelTraining: Sendable {
  private let place: ResultPlace
  private let say: @Sendable (String) -> Void
  private let schedule = Mutex(TrainingSchedule())

  /// `say` gets messages for the operator.
  init(_ place: ResultPlace, say: @escaping @Sendable (String) -> Void) {
    self.place = place
    self.say = say
  }

  /// Trains if it is time. Returns at once.
  func startIfDue() {
    guard schedule.withLock({ $0.start(at: MonotonicClock.nanoseconds) }) else { return }
    WorkerThread.start(givesWay: true) { [self] in
      train()
      schedule.withLock { $0.end(at: MonotonicClock.nanoseconds) }
    }
  }

  private func train() {
    let start = MonotonicClock.nanoseconds
    do {
      guard let report = try SocialReader(place).buildModel() else { return }
      let milliseconds = (MonotonicClock.nanoseconds - start) / 1_000_000
      say("trained on \(report.people) people and \(report.authors) authors in \(milliseconds) ms")
    } catch {
      say("training failed, so recommendations do not change: \(error); it will be retried")
    }
  }
}

/// Decides when to train: every ten minutes, and at first more often, because on a new platform interests change fast.
/// Early trainings take at most a hundredth of the time, and later ones a twentieth.
package struct TrainingSchedule: Sendable {
  package static let longestPause: Int64 = 600_000_000_000

  private var startedAt: Int64?
  private var due = Int64.min
  private var pause: Int64 = 1_000_000_000

  package init() {}

  /// True if a training must start now. The next one waits for its end. Times are in nanoseconds.
  package mutating func start(at now: Int64) -> Bool {
    guard startedAt == nil, now >= due else { return false }
    startedAt = now
    return true
  }

  package mutating func end(at now: Int64) {
    let took = now - (startedAt ?? now)
    startedAt = nil
    due = now + max(min(max(pause, 100 * took), Self.longestPause), 20 * took)
    pause = min(2 * pause, Self.longestPause)
  }
}
