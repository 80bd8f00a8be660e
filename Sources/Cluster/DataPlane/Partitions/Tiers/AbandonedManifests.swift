import Machine
import Primitives
import Tiering

/// The manifests that a partition had before each choice between histories. With them, a choice can be taken back.
struct AbandonedManifests {
  typealias Done = (Result<[Manifest], ObjectFailure>) -> Void

  let bucket: Bucket
  let id: TopicIDPartition

  private var folder: String { bucket.layout.folder(of: id) }

  /// Stores one more. `done` gets the earlier ones whose pieces all exist.
  func add(_ manifest: Manifest, choice: Int64, _ done: @escaping Done) {
    let name = "\(Manifest.abandonedPrefix)\(choice)"
    bucket.send(.put(folder + name, manifest.encoded)) { result in
      if let failure = result.failure { return done(.failure(failure)) }
      bucket.send(.list(folder)) { result in
        if let failure = result.failure { return done(.failure(failure)) }
        let names = Set((try? result.get().entries.map(\.name)) ?? [])
        let earlier = names.filter { $0.hasPrefix(Manifest.abandonedPrefix) && $0 != name }.sorted()
        read(earlier[...], existing: names, found: [], done)
      }
    }
  }

  private func read(_ names: ArraySlice<String>, existing: Set<String>, found: [Manifest], _ done: @escaping Done) {
    guard let name = names.first else { return done(.success(found)) }
    bucket.send(.get(folder + name)) { [id] answer throws(ObjectFailure) in
      try Manifest(answer.bytes, of: id)
    } then: { result in
      if let failure = result.failure, !failure.isLasting { return done(.failure(failure)) }
      var found = found
      if let manifest = try? result.get(), existing.isSuperset(of: manifest.pieces.map(\.name)) {
        found.append(manifest)
      }
      read(names.dropFirst(), existing: existing, found: found, done)
    }
  }
}
