import CCurl

/// The functions of libcurl. They do not change after the library has been loaded.
struct Curl: @unchecked Sendable {
  let functions: UnsafePointer<ccurl>

  /// The first use loads the library.
  static let loaded: Result<Curl, WebRequest.Failure> = {
    let functions = UnsafeMutablePointer<ccurl>.allocate(capacity: 1)
    guard let reason = ccurl_load(functions) else { return .success(Curl(functions: functions)) }
    return .failure(
      .init(reason: "libcurl cannot be loaded (\(String(cString: reason))). Install the package libcurl4"))
  }()
}
