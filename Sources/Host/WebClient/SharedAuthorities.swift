import CCurl
import Primitives
import Synchronization

/// Trusted certificates that are parsed once for many connections. libcurl would parse the system's whole list for
/// each one, which takes far longer than the handshake.
final class SharedAuthorities: Sendable {
  /// OpenSSL's store of certificates. Several threads may use it.
  final class Store: @unchecked Sendable {
    private typealias Callback =
      @convention(c) (UnsafeMutableRawPointer?, UnsafeMutableRawPointer, UnsafeMutableRawPointer) -> CURLcode

    private let curl: UnsafePointer<ccurl>
    private let pointer: UnsafeMutableRawPointer

    fileprivate init?(_ curl: UnsafePointer<ccurl>, file: String, folder: UnsafePointer<CChar>?) {
      guard let pointer = curl.pointee.X509_STORE_new() else { return nil }
      self.curl = curl
      self.pointer = pointer
      // Like libcurl, trust an intermediate authority without its root.
      guard curl.pointee.X509_STORE_set_flags(pointer, ccurl_partial_chain) == 1,
        curl.pointee.X509_STORE_load_locations(pointer, file, folder) == 1
      else { return nil }
    }

    deinit { curl.pointee.X509_STORE_free(pointer) }

    /// Makes a request trust these certificates alone. The store must live until the request has ended.
    func setUp(_ handle: WebConnections.Handle) -> [CURLcode] {
      let install: Callback = { _, context, own in
        let store = Unmanaged<Store>.fromOpaque(own).takeUnretainedValue()
        // With 1, the connection takes a reference of its own.
        let result = store.curl.pointee.SSL_CTX_ctrl(context, ccurl_set_verify_store, 1, store.pointer)
        return result == 1 ? CURLE_OK : CURLE_SSL_CACERT_BADFILE
      }
      let function = unsafeBitCast(install, to: UnsafeRawPointer.self)
      return [
        ccurl_set_pointer(curl, handle.pointer, CURLOPT_CAINFO, nil),
        ccurl_set_pointer(curl, handle.pointer, CURLOPT_CAPATH, nil),
        ccurl_set_pointer(curl, handle.pointer, CURLOPT_SSL_CTX_DATA, Unmanaged.passUnretained(self).toOpaque()),
        ccurl_set_pointer(curl, handle.pointer, CURLOPT_SSL_CTX_FUNCTION, function),
      ]
    }
  }

  private struct Loaded {
    var content: [UInt8]?
    var store: Store?
    var nextLook = ContinuousClock.now
  }

  private let loaded = Mutex(Loaded())

  /// The certificates in this file, or else the system's. A changed file counts after a second.
  ///
  /// Nil leaves the work to libcurl: it has another TLS library, or it will say what is wrong with the file.
  func store(of file: String?, for handle: WebConnections.Handle) -> Store? {
    let usual = ccurl_authorities(handle.curl, handle.pointer, false).map { String(cString: $0) }
    guard handle.curl.pointee.has_openssl != 0, let path = file ?? usual else { return nil }
    return loaded.withLock { loaded in
      guard .now >= loaded.nextLook else { return loaded.store }
      let content = SmallFile.bytes(of: path)
      if content != loaded.content || loaded.store == nil {
        let folder = file == nil ? ccurl_authorities(handle.curl, handle.pointer, true) : nil
        loaded.store = Store(handle.curl, file: path, folder: folder)
        loaded.content = content
      }
      loaded.nextLook = .now + .seconds(1)
      return loaded.store
    }
  }
}
