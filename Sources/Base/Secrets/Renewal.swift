/// Decides when a secret that has changed in its files replaces the one in use.
///
/// Files are not always replaced in one step, and a half-written password looks like a whole one. So a change counts
/// only when two readings in a row agree. What cannot be read or used changes nothing, and is reported once.
package struct Renewal<Content: Equatable> {
  package enum News: Equatable {
    case renewed
    /// The old secret stays in use.
    case kept(reason: String)
  }

  private enum Reading: Equatable {
    case content(Content)
    case failure(String)
  }

  private var inUse: Content
  private var lastReading: Reading
  /// Why the old secret stays in use. Nil if nothing is wrong.
  private(set) var reportedFailure: String?
  /// Whether the last reading differs from the one before it.
  package private(set) var isChanging = false

  package init(inUse: Content) {
    self.inUse = inUse
    lastReading = .content(inUse)
  }

  /// Call it regularly. `use` gets new content, and throws if that is invalid. It then gets it again next time, because
  /// a certificate's time may begin later. No error may quote a secret.
  package mutating func look(read: () throws -> Content, use: (Content) throws -> Void) -> News? {
    let reading: Reading
    do { reading = .content(try read()) } catch { reading = .failure("\(error)") }
    isChanging = reading != lastReading
    lastReading = reading
    guard !isChanging else { return nil }
    switch reading {
    case .failure(let reason): return keep(because: reason)
    case .content(inUse):
      reportedFailure = nil
      return nil
    case .content(let new):
      do { try use(new) } catch { return keep(because: "\(error)") }
      inUse = new
      reportedFailure = nil
      return .renewed
    }
  }

  private mutating func keep(because reason: String) -> News? {
    defer { reportedFailure = reason }
    return reason == reportedFailure ? nil : .kept(reason: reason)
  }
}

/// Why a secret cannot be used.
package struct SecretError: Error, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}
