import CCurl
import Secrets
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

    fileprivate init?(_ curl: UnsafePointer<ccurl>, file: String, folder: String?) {
      guard let pointer = curl.pointee.X509_STORE_new() else { return nil }
      self.curl = curl
      self.pointer = pointer
      // Like libcurl, trust an intermediate CA without its root.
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

  private let loaded = Mutex<RenewedSecret<Store>?>(nil)
  private let say: @Sendable (String) -> Void

  init(say: @escaping @Sendable (String) -> Void) { self.say = say }

  /// The certificates in this file, or else those of the environment or the system.
  ///
  /// Nil leaves the work to libcurl: it has another TLS library, or it will say what is wrong with the file.
  func store(of file: String?, for handle: WebConnections.Handle) -> Store? {
    func usual(folder: Bool) -> String? {
      ccurl_authorities(handle.curl, handle.pointer, folder).map { String(cString: $0) }
    }
    guard handle.curl.pointee.has_openssl != 0, let path = file ?? WebRequest.fileOfEnvironment ?? usual(folder: false)
    else { return nil }
    let curl = Curl(functions: handle.curl)
    let folder = file == nil ? WebRequest.folderOfEnvironment ?? usual(folder: true) : nil
    return loaded.withLock { loaded in
      if let loaded { return loaded.value }
      loaded = try? RenewedSecret(file: path, named: "the CA certificates in \(path)", say: say) { _ in
        guard let store = Store(curl.functions, file: path, folder: folder) else {
          throw SecretError("the file has no certificate in PEM, or a damaged one")
        }
        return store
      }
      return loaded?.value
    }
  }
}
