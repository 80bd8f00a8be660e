import Machine
import Primitives

/// A bucket in a simulated world. It may be away, lose an answer, or carry a write out long after it has failed.
///
/// Unchecked: a whole world runs on one thread.
public final class SimulatedBucket: ObjectStore, @unchecked Sendable {
  public var objects: [String: ObjectAnswer] = [:]
  /// If set, this is only the way to a bucket in another world, which has the objects.
  public var store: SimulatedBucket?
  public var isAway = false
  /// Writes of keys that begin like this fail, as when S3 slows one prefix down.
  public var refusedPrefix: String?
  /// The probability that a request fails although it is carried out, at once or much later.
  public var doubt = 0.0
  /// Whether a write is acknowledged but not stored.
  public var swallows: ((_ key: String) -> Bool)?
  /// Called after each write and deletion, with the object that was there before.
  public var changed: ((_ key: String, _ before: ObjectAnswer?) -> Void)?
  public private(set) var (lostAnswers, lateWrites) = (0, 0)
  private unowned let world: SimulatedWorld
  private var random: RandomSource

  private static let noAnswer = ObjectFailure(.unavailable, "the bucket does not answer")

  public init(in world: SimulatedWorld, random: RandomSource) { (self.world, self.random) = (world, random) }

  public func send(_ request: ObjectRequest, _ done: @escaping @Sendable (Result<ObjectAnswer, ObjectFailure>) -> Void)
  {
    after(1...10) { [self] in
      let isDoubtful = random.chance(doubt)
      if isAway { return after(1...100) { done(.failure(Self.noAnswer)) } }
      if case .put(let key, _, _) = request, refusedPrefix.map(key.hasPrefix) == true {
        return done(.failure(ObjectFailure(.unavailable, "the bucket answers 503")))
      }
      if isDoubtful, case .put = request, random.chance(0.5) {
        lateWrites += 1
        after(20...1000) { [self] in _ = perform(request) }
        return done(.failure(Self.noAnswer))
      }
      let result = perform(request)
      if isDoubtful { lostAnswers += 1 }
      after(1...10) { done(isDoubtful ? .failure(Self.noAnswer) : result) }
    }
  }

  private func after(_ milliseconds: ClosedRange<Int64>, _ work: @escaping () -> Void) {
    world.schedule(after: .milliseconds(Int64.random(in: milliseconds, using: &random)), work)
  }

  public func perform(_ request: ObjectRequest) -> Result<ObjectAnswer, ObjectFailure> {
    if let store { return store.perform(request) }
    switch request {
    case .get(let key, let range):
      return find(key).map { object in
        range.map {
          ObjectAnswer(bytes: Array(object.bytes.dropFirst($0.lowerBound).prefix($0.count)), tag: object.tag)
        }
          ?? object
      }
    case .head(let key): return find(key).map { ObjectAnswer(tag: $0.tag) }
    case .put(let key, let bytes, let condition):
      guard condition == .always || condition == .replaces(objects[key]?.tag) else {
        return .failure(ObjectFailure(.conflict, "somebody else has changed \(key)"))
      }
      // As in S3, equal content has an equal tag. Each object ends with checksums of the rest.
      var hash = ContentHash()
      hash.add(bytes.suffix(256))
      if swallows?(key) != true { replace(key, by: ObjectAnswer(bytes: bytes, tag: "\(hash.value)")) }
      return .success(ObjectAnswer(tag: "\(hash.value)"))
    case .delete(let key):
      replace(key, by: nil)
      return .success(ObjectAnswer())
    case .list(let prefix): return .success(ObjectAnswer(entries: entries(under: prefix)))
    case .folders(let prefix):
      let names = entries(under: prefix).filter { $0.name.contains("/") }.map { String($0.name.prefix { $0 != "/" }) }
      return .success(ObjectAnswer(entries: Set(names).sorted().map { ($0, "") }))
    }
  }

  public func entries(under prefix: String) -> [(name: String, tag: String)] {
    objects.filter { $0.key.hasPrefix(prefix) }.sorted { $0.key < $1.key }
      .map { (String($0.key.dropFirst(prefix.count)), $0.value.tag) }
  }

  private func find(_ key: String) -> Result<ObjectAnswer, ObjectFailure> {
    objects[key].map(Result.success) ?? .failure(ObjectFailure(.missing, "the object \(key) is missing"))
  }

  private func replace(_ key: String, by object: ObjectAnswer?) {
    let before = objects[key]
    objects[key] = object
    changed?(key, before)
  }
}
