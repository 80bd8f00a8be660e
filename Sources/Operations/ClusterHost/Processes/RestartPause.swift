/// The pause before a process is restarted. It doubles each time the process ends soon after its start.
struct RestartPause: Sendable {
  static let first = Duration.milliseconds(200)
  static let longest = Duration.seconds(10)
  /// A process that ran this long, or twenty times as long as the last pause, counts as stable, and the pause starts
  /// again.
  static let settled = Duration.seconds(30)

  private var last = first / 2

  /// The next pause. `lifetime` is how long the process ran.
  mutating func next(after lifetime: Duration) -> Duration {
    last = lifetime >= min(Self.settled, last * 20) ? Self.first : min(last * 2, Self.longest)
    return last
  }
}
