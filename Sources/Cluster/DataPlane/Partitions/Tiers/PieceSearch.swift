import Machine
import Primitives
import Tiering

/// Finds the sound pieces of a partition whose manifest is lost. A repeated search reads only new or changed objects.
final class PieceSearch {
  typealias Done = (Result<[FoundPiece], ObjectFailure>) -> Void

  private let bucket: Bucket
  private let folder: String
  /// The objects that were read, by their names. One that is no sound piece has only its tag.
  private var known: [String: (tag: String, piece: FoundPiece?)] = [:]

  init(_ bucket: Bucket, _ id: TopicIDPartition) {
    self.bucket = bucket
    folder = bucket.layout.folder(of: id)
  }

  func run(now: Int64, _ done: @escaping Done) {
    bucket.send(.list(folder)) { [self] result in
      guard case .success(let listing) = result else { return done(result.map { _ in [] }) }
      let unread = listing.entries.filter { known[$0.name]?.tag != $0.tag }
      read(unread[...], now: now) { [self] failure in
        if let failure { return done(.failure(failure)) }
        done(.success(listing.entries.compactMap { known[$0.name]?.piece }))
      }
    }
  }

  private func read(
    _ objects: ArraySlice<(name: String, tag: String)>, now: Int64, _ done: @escaping PartitionTier.Done
  ) {
    guard let (name, tag) = objects.first else { return done(nil) }
    bucket.send(.get(folder + name)) { object in
      (tag: tag, piece: FoundPiece(named: name, object, now: now))
    } then: { [self] result in
      guard case .success(let found) = result else { return done(result.failure) }
      known[name] = found
      read(objects.dropFirst(), now: now, done)
    }
  }
}
