import Machine
import Primitives
import Wire

/// The requests of one connection whose responses have not been sent yet.
///
/// Responses are sent in the order of the requests, so a response may have to wait for an earlier one. Functions that
/// change how much memory the queue uses return the difference in bytes.
struct ResponseQueue {
  struct Request {
    var timing: RequestMetrics.Timing
    /// The size of its frame.
    let bytes: Int
    /// Memory that it uses until its response is sent.
    fileprivate(set) var keptBytes = 0
  }

  enum Response {
    /// There is no response yet.
    case waiting
    case frame([UInt8])
    /// A frame with gaps, and the payloads that fill them.
    case parts([UInt8], [Gap], [OutputBuffer])
    /// The request gets no response.
    case nothing

    fileprivate var isWaiting: Bool {
      if case .waiting = self { return true }
      return false
    }

    fileprivate var byteCount: Int {
      switch self {
      case .waiting, .nothing: 0
      case .frame(let frame): frame.count
      case .parts(let frame, _, let payloads): payloads.reduce(frame.count) { $0 + $1.bytes.count }
      }
    }
  }

  struct Entry {
    var request: Request
    var response: Response
  }

  private var entries: [Entry] = []
  /// The number of the first entry. Requests are numbered in the order of their arrival.
  private var firstNumber = 0
  /// How many entries `takeNext` has returned and not removed yet.
  private var taken = 0
  /// Memory that all requests use.
  private(set) var keptBytes = 0

  private static let maxCount = 64
  private static let maxKeptBytes = RequestLimits.namingBytes * RequestLimits.unfolding

  var isEmpty: Bool { entries.isEmpty }
  /// While this is true, no more requests must be read.
  var isFull: Bool { entries.count >= Self.maxCount || keptBytes > Self.maxKeptBytes }
  /// The number that the next request gets.
  var nextNumber: Int { firstNumber + entries.count }
  /// When the oldest request that uses memory was started.
  var oldestKept: Instant? {
    entries.first { $0.request.keptBytes > 0 }.map { Instant(nanoseconds: $0.request.timing.started) }
  }

  /// Nil if its response was sent.
  subscript(number: Int) -> Request? {
    guard let index = index(of: number) else { return nil }
    return entries[index].request
  }

  /// Whether no earlier response is missing.
  func isFirst(_ number: Int) -> Bool { number == firstNumber }

  private func index(of number: Int) -> Int? {
    let index = number - firstNumber
    return index >= 0 && index < entries.count ? index : nil
  }

  mutating func append(_ timing: RequestMetrics.Timing, bytes: Int) {
    entries.append(Entry(request: Request(timing: timing, bytes: bytes), response: .waiting))
  }

  mutating func setKind(_ kind: RequestKind, of number: Int) {
    guard let index = index(of: number) else { return }
    entries[index].request.timing.kind = kind
  }

  /// The request's handler has returned. Nil if there is a response; otherwise the request waits for something from now
  /// on.
  mutating func handlerReturned(_ number: Int, at now: Instant) -> Int? {
    guard let index = index(of: number), entries[index].response.isWaiting else { return nil }
    entries[index].request.timing.returned = now.nanoseconds
    guard entries[index].request.timing.kind.keepsRequest else { return 0 }
    return setKeptBytes(entries[index].request.bytes * RequestLimits.unfolding, at: index)
  }

  /// The request uses more memory until its response is sent.
  mutating func keep(_ bytes: Int, for number: Int) -> Int {
    guard let index = index(of: number) else { return 0 }
    return setKeptBytes(entries[index].request.keptBytes + bytes, at: index)
  }

  private mutating func setKeptBytes(_ bytes: Int, at index: Int) -> Int {
    let change = bytes - entries[index].request.keptBytes
    entries[index].request.keptBytes = bytes
    keptBytes += change
    return change
  }

  /// Adds the response to a request.
  mutating func fill(_ number: Int, _ response: Response, at now: Instant) -> Int {
    let index = number - firstNumber
    invariant(index >= 0 && index < entries.count, "response to request \(number) of \(firstNumber)..<\(nextNumber)")
    entries[index].response = response
    entries[index].request.timing.answered = now.nanoseconds
    return index == 0 ? 0 : setKeptBytes(response.byteCount, at: index)
  }

  /// Whether the next response can be sent.
  var hasNext: Bool { taken < entries.count && !entries[taken].response.isWaiting }

  /// Returns the next response to send, with its request. Call it only if `hasNext` is true. The result is not optional
  /// and no tuple, because these are slow to copy.
  mutating func takeNext() -> Entry {
    let next: Entry
    if entries.count == 1 {
      // Usually there is only one request.
      next = entries.removeLast()
      firstNumber += 1
    } else {
      next = entries[taken]
      taken += 1
      if !hasNext {
        entries.removeFirst(taken)
        firstNumber += taken
        taken = 0
      }
    }
    keptBytes -= next.request.keptBytes
    return next
  }
}
