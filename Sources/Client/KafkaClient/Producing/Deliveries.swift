import CRDKafka
import Libc
import Synchronization

/// The result of sending one record.
public struct Delivery: Sendable, Equatable {
  /// When the report arrived, by `MonotonicClock`.
  public var nanoseconds: Int64
  public var partition: Int32
  /// −1 if it was not acknowledged.
  public var offset: Int64
  /// 0 if it was acknowledged, otherwise librdkafka's error code.
  public var error: Int32

  public init(nanoseconds: Int64, partition: Int32, offset: Int64, error: Int32) {
    self.nanoseconds = nanoseconds
    self.partition = partition
    self.offset = offset
    self.error = error
  }
}

/// The result of sending the record with this number.
package struct DeliveryReport: Sendable, Equatable {
  package var number: Int
  package var partition: Int32
  /// −1 if it was not acknowledged.
  package var offset: Int64
  /// 0 if it was acknowledged, otherwise librdkafka's error code.
  package var error: Int32
  /// Whether the record may be in the log despite an error.
  package var mayBeWritten: Bool

  package init(number: Int, partition: Int32, offset: Int64, error: Int32 = 0, mayBeWritten: Bool = true) {
    self.number = number
    self.partition = partition
    self.offset = offset
    self.error = error
    self.mayBeWritten = mayBeWritten
  }
}

/// The clock for all times of a run.
public enum MonotonicClock {
  public static var nanoseconds: Int64 { clockNanoseconds(CLOCK_MONOTONIC) }

  /// Blocks this thread until a time. Returns at once if it has passed.
  package static func sleep(until deadline: Int64) {
    let wait = deadline - nanoseconds
    guard wait > 0 else { return }
    var time = timespec(tv_sec: Int(wait / 1_000_000_000), tv_nsec: Int(wait % 1_000_000_000))
    nanosleep(&time, nil)
  }
}

/// Stores the delivery reports of numbered records. All memory is allocated in advance, so storing a report takes
/// neither an allocation nor a lock, and hardly affects the measurement.
final class DeliveryBook: @unchecked Sendable {
  // Only the polling thread writes. Readers use only entries below `count`, or wait for the flush.
  private let entries: UnsafeMutableBufferPointer<Delivery>
  /// Whether each entry was written.
  private let marks: UnsafeMutableBufferPointer<Atomic<Bool>>
  let acknowledged = Atomic<Int>(0)
  /// Acknowledged records without a number.
  let warmUps = Atomic<Int>(0)
  /// Whether reports go to `reports` and not to `entries`.
  private let gathersReports: Bool
  /// Reports that were not delivered yet. Flushing polls on another thread, so this needs a lock.
  private let reports = Mutex<[DeliveryReport]>([])
  /// Receives errors that do not concern one record.
  let onTrouble: (@Sendable (ClientError) -> Void)?

  init(capacity: Int, gathersReports: Bool, onTrouble: (@Sendable (ClientError) -> Void)?) {
    self.gathersReports = gathersReports
    self.onTrouble = onTrouble
    entries = .allocate(capacity: max(1, capacity))
    entries.initialize(repeating: Delivery(nanoseconds: 0, partition: -1, offset: -1, error: 0))
    marks = .allocate(capacity: entries.count)
    for number in marks.indices { marks.initializeElement(at: number, to: Atomic(false)) }
  }

  deinit {
    entries.deinitialize()
    entries.deallocate()
    marks.deallocate()
  }

  func note(_ number: Int, _ delivery: Delivery) {
    guard number >= 0 else {
      if delivery.error == 0 { warmUps.add(1, ordering: .releasing) }
      return
    }
    if entries.indices.contains(number) {
      entries[number] = delivery
      marks[number].store(true, ordering: .releasing)
    }
    if delivery.error == 0 { acknowledged.add(1, ordering: .releasing) }
  }

  func hasReport(_ number: Int) -> Bool { marks.indices.contains(number) && marks[number].load(ordering: .acquiring) }

  /// Returns whether the report was stored here, so that it needs no entry.
  func gather(_ report: DeliveryReport) -> Bool {
    guard gathersReports, report.number >= 0 else { return false }
    reports.withLock { $0.append(report) }
    return true
  }

  func takeReports() -> [DeliveryReport] {
    reports.withLock { reports in
      let taken = reports
      reports = []
      return taken
    }
  }

  var all: [Delivery] {
    _ = acknowledged.load(ordering: .acquiring)
    return Array(entries)
  }
}

/// The tag that librdkafka returns with a record's report: a number, or the receiver that waits for it.
enum DeliveryTag {
  /// Numbers become odd pointers, because objects have even addresses.
  static func number(_ number: Int) -> UnsafeMutableRawPointer? {
    UnsafeMutableRawPointer(bitPattern: (number &+ 1) << 1 | 1)
  }

  /// Must be given to `receiver(in:)` once.
  static func receiver(_ receiver: DeliveryReceiver) -> UnsafeMutableRawPointer {
    Unmanaged.passRetained(receiver).toOpaque()
  }

  static func number(in tag: UnsafeMutableRawPointer?) -> Int { (Int(bitPattern: tag) >> 1) - 1 }

  static func receiver(in tag: UnsafeMutableRawPointer?) -> DeliveryReceiver? {
    guard let tag, Int(bitPattern: tag) & 1 == 0 else { return nil }
    return Unmanaged<DeliveryReceiver>.fromOpaque(tag).takeRetainedValue()
  }
}

/// Receives the report of one record.
final class DeliveryReceiver: Sendable {
  let receive: @Sendable (Delivery) -> Void
  init(_ receive: @escaping @Sendable (Delivery) -> Void) { self.receive = receive }
}

/// librdkafka's callback for errors that do not concern one record. It runs on the polling thread.
func noteTrouble(
  _ client: OpaquePointer?, _ code: Int32, _ reason: UnsafePointer<CChar>?, _ opaque: UnsafeMutableRawPointer?
) {
  let error = ClientError(code: code, reason.map { String(cString: $0) } ?? ClientError.name(of: code))
  LibraryLogins.note(error, of: client)
  if !rd_kafka_resp_err_t(code).concernsOneBroker { BrokerWatch.behind(opaque)?.book?.onTrouble?(error) }
}

/// librdkafka's callback for each record. It runs on the polling thread.
func noteDelivery(
  _ client: OpaquePointer?, _ message: UnsafePointer<rd_kafka_message_t>?, _ opaque: UnsafeMutableRawPointer?
) {
  guard let message, let book = BrokerWatch.behind(opaque)?.book else { return }
  let error = message.pointee.err.rawValue
  let tag = message.pointee._private
  let receiver = DeliveryTag.receiver(in: tag)
  let report = DeliveryReport(
    number: receiver == nil ? DeliveryTag.number(in: tag) : -1, partition: message.pointee.partition,
    offset: error == 0 ? message.pointee.offset : -1, error: error,
    mayBeWritten: rd_kafka_message_status(message) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED)
  if book.gather(report) { return }
  let delivery = Delivery(
    nanoseconds: MonotonicClock.nanoseconds, partition: report.partition, offset: report.offset, error: error)
  if let receiver { return receiver.receive(delivery) }
  book.note(report.number, delivery)
}
