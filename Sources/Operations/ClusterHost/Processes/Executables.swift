/// This project's other programs, in the same directory as the running one.
enum Executables {
  static func path(_ name: String) throws(ClusterError) -> String {
    let own = try LocalFiles.ownExecutable()
    return "\(own[..<(own.lastIndex(of: "/") ?? own.startIndex)])/\(name)"
  }

  /// The error if a program is missing. Nil if it exists.
  static func obstacle(_ name: String) -> ClusterError? {
    do throws(ClusterError) {
      let path = try path(name)
      if LocalFiles.isExecutable(path) { return nil }
      return ClusterError(
        .environment, "\(path) is missing; build it with: swift build -c release --product \(name)")
    } catch { return error }
  }
}
