import KafkaClient
import Libc

extension WorkerThread {
  /// Runs `work` as a task, and blocks until it has ended. Never call it from a task.
  package static func wait<Value: Sendable>(for work: @escaping @Sendable () async throws -> Value) throws -> Value {
    let handover = Handover<Result<Value, any Error>>()
    Task.detached {
      do { handover.give(.success(try await work())) } catch { handover.give(.failure(error)) }
    }
    return try handover.take().get()
  }
}

/// Brings one value to a thread that waits for it.
private final class Handover<Value>: @unchecked Sendable {
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var value: Value?

  init() {
    pthread_mutex_init(mutex, nil)
    pthread_cond_init(condition, nil)
  }

  deinit {
    pthread_cond_destroy(condition)
    pthread_mutex_destroy(mutex)
    condition.deallocate()
    mutex.deallocate()
  }

  func give(_ given: Value) {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    value = given
    pthread_cond_signal(condition)
  }

  func take() -> Value {
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    while true {
      if let value { return value }
      pthread_cond_wait(condition, mutex)
    }
  }
}
