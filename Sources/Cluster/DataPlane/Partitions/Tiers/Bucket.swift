import Machine
import Primitives
import Tiering

/// The cluster's bucket as the data loop uses it: answers come back on the loop, and are counted.
package final class Bucket {
  package struct Counts: Sendable {
    package var uploadedBytes = 0
    package var downloadedBytes = 0
    package var requests = 0
    package var failedRequests = 0
  }

  package let layout: BucketLayout
  package private(set) var counts = Counts()
  /// Kafka's limits for the bytes a second.
  var uploads = Throttle()
  var downloads = Throttle()
  private let store: any ObjectStore
  private let data: DataLoop
  /// Who waits for which request. The store's threads hold nothing of the loop.
  private var waiting: [Int: (Result<any Sendable, ObjectFailure>, _ bytes: Int) -> Void] = [:]

  init(_ store: any ObjectStore, _ layout: BucketLayout, _ data: DataLoop) {
    self.store = store
    self.layout = layout
    self.data = data
  }

  package func send(_ request: ObjectRequest, then done: @escaping (Result<ObjectAnswer, ObjectFailure>) -> Void) {
    send(request, reading: { $0 }, then: done)
  }

  /// `read` runs on another thread, so it may take long.
  package func send<Value: Sendable>(
    _ request: ObjectRequest, reading read: @escaping @Sendable (ObjectAnswer) throws(ObjectFailure) -> Value,
    then done: @escaping (Result<Value, ObjectFailure>) -> Void
  ) {
    // No answer would be passed on, and nothing would let go of who waits.
    guard !data.isClosed else { return }
    counts.requests += 1
    let number = counts.requests
    let sent = if case .put(_, let bytes, _) = request { bytes.count } else { 0 }
    uploads.charge(sent)
    waiting[number] = { [self] result, received in
      counts.downloadedBytes += received
      switch result {
      case .success: counts.uploadedBytes += sent
      case .failure(let failure): if failure.kind == .unavailable { counts.failedRequests += 1 }
      }
      done(result.flatMap { ($0 as? Value).map(Result.success) ?? .failure(.damaged("of request \(number)")) })
    }
    nonisolated(unsafe) weak let bucket = self
    store.send(request) { [loop = data.loop] answer in
      let result = answer.flatMap { answer in Result { () throws(ObjectFailure) -> any Sendable in try read(answer) } }
      let received = (try? answer.get())?.bytes.count ?? 0
      loop.submit {
        guard let bucket, !bucket.data.isClosed else { return }
        bucket.waiting.removeValue(forKey: number)?(result, received)
      }
    }
  }

  /// An object's content, which is nil if it is missing or damaged, and its tag, which is nil if it is missing.
  package typealias Stored<Content> = (content: Content?, tag: String?)

  func readManifest(of id: TopicIDPartition, then done: @escaping (Result<Stored<Manifest>, ObjectFailure>) -> Void) {
    read(layout.manifest(of: id), as: { bytes throws(ObjectFailure) in try Manifest(bytes, of: id) }, then: done)
  }

  /// Reads an object that may be missing or damaged. `decode` runs on another thread.
  package func read<Content: Sendable>(
    _ key: String, as decode: @escaping @Sendable ([UInt8]) throws(ObjectFailure) -> Content,
    then done: @escaping (Result<Stored<Content>, ObjectFailure>) -> Void
  ) {
    send(.get(key)) { answer throws(ObjectFailure) -> Stored<Content> in
      do throws(ObjectFailure) { return (try decode(answer.bytes), answer.tag) } catch {
        guard error.kind == .damaged else { throw error }
        return (nil, answer.tag)
      }
    } then: { result in
      if case .failure(let failure) = result, failure.kind == .missing { return done(.success((nil, nil))) }
      done(result)
    }
  }

  func readIndex(
    of piece: Piece, in id: TopicIDPartition, then done: @escaping (Result<PieceIndex, ObjectFailure>) -> Void
  ) {
    send(.get(layout.key(of: piece, in: id), range: piece.indexRange)) { answer throws(ObjectFailure) in
      try PieceIndex(answer.bytes, of: piece)
    } then: {
      done($0)
    }
  }

  /// Deletes the objects one after the other, and stops at the first failure.
  package func delete(_ keys: ArraySlice<String>, then done: @escaping (ObjectFailure?) -> Void) {
    guard let key = keys.first else { return done(nil) }
    send(.delete(key)) { [self] result in
      if case .failure(let failure) = result { return done(failure) }
      delete(keys.dropFirst(), then: done)
    }
  }

  /// Forgets who waits, because they hold this object.
  func release() { waiting = [:] }
}

/// The exponential backoff of an operation that keeps failing.
package struct Backoff: Sendable {
  package let since: Instant
  package let failure: ObjectFailure
  package let retryAt: Instant

  package init(_ failure: ObjectFailure, after earlier: Backoff?, at now: Instant, maxRetryDelay: TimeSpan) {
    self.failure = failure
    since = earlier?.since ?? now
    retryAt = now + min(maxRetryDelay, max(.milliseconds(50), (now - since) / 2))
  }
}
