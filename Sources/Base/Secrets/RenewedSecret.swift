import Libc
import Primitives
import Synchronization

/// A secret that follows its files for as long as this object lives, by the rules of `Renewal`. A thread of its own reads
/// them twice a second, so those who use the secret wait for no disk.
package final class RenewedSecret<Value: Sendable>: Sendable {
  private let present: Mutex<Value>
  private let isKept = Atomic(false)

  /// One that does not change until `follow` is called.
  package init(_ value: Value) { present = Mutex(value) }

  /// Reads a file, and follows it unless it is a pipe. `open` makes the secret of its bytes.
  package convenience init(
    file: String, named name: String, say: @escaping @Sendable (String) -> Void,
    open: @escaping @Sendable ([UInt8]) throws -> Value
  ) throws {
    let read: @Sendable () throws -> [UInt8] = {
      guard let bytes = SmallFile.bytes(of: file) else { throw SecretError("\(file) cannot be read") }
      return bytes
    }
    let bytes = try read()
    self.init(try open(bytes))
    if SmallFile.canBeReadAgain(file) { follow(named: name, inUse: bytes, say: say, read: read, open: open) }
  }

  package var value: Value { present.withLock { $0 } }
  /// Whether `value` is an old secret, because the files have no valid one.
  package var isOld: Bool { isKept.load(ordering: .relaxed) }

  /// - Parameters:
  ///   - name: what messages call the secret.
  ///   - inUse: what `read` gave for the present value.
  ///   - say: gets messages for the operator, on any thread.
  ///   - changed: is called when `value` is new.
  package func follow<Content: Equatable & Sendable>(
    named name: String, inUse: Content, say: @escaping @Sendable (String) -> Void,
    read: @escaping @Sendable () throws -> Content, open: @escaping @Sendable (Content) throws -> Value,
    changed: @escaping @Sendable () -> Void = {}
  ) {
    let code = startThread { [weak self] in
      var renewal = Renewal(inUse: inUse)
      while true {
        usleep(500_000)
        guard let self else { return }
        let news = renewal.look(read: read) { content in
          let new = try open(content)
          self.present.withLock { $0 = new }
          changed()
        }
        self.isKept.store(renewal.reportedFailure != nil, ordering: .relaxed)
        switch news {
        case .renewed: say("\(name): the new secret is in use")
        case .kept(let reason): say("\(name): the old secret stays in use: \(reason)")
        case nil: break
        }
      }
    }
    if code != 0 { say("\(name): a new secret will need a restart, because no thread can start: \(errorText(code))") }
  }
}

extension SmallFile {
  /// False for a pipe, which gives its content only once.
  package static func canBeReadAgain(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
  }
}
