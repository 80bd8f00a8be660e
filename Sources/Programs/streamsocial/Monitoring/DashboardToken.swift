import ClusterHost
import CommandLineTool
import HTTPServer
import KafkaClient
import Secrets

/// The token that visitors of a dashboard need. Its file may change while the dashboard runs.
enum DashboardToken {
  /// Whether the dashboard of `up` or `demo` connects with credentials, which its visitors must not borrow.
  static func isNeeded(beside cluster: ClusterOptions) -> Bool {
    cluster.isSecure || ClusterSecurity.isUsed(in: cluster.dataDirectory) || ClientSecurity.ofThisProcess.authenticates
  }

  /// The token in the file that the option names. Nil if it is not given.
  static func given(by option: Option<String>, _ arguments: Arguments) throws -> (@Sendable () -> String)? {
    guard let line = try Alerting.secret(option, arguments, check: check) else { return nil }
    return { String(decoding: line(), as: UTF8.self) }
  }

  /// The token in a data directory, which is created if it is missing.
  static func generated(in path: String) throws -> @Sendable () -> String {
    let directory = ClusterDirectory(path)
    let file = directory.dashboardTokenFile
    let say: @Sendable (String) -> Void = { ServiceLog.say("dashboard", $0) }
    do throws(ClusterError) { try directory.provideDashboardToken() } catch {
      throw ClusterError(.environment, "the dashboard needs a token, but \(error)")
    }
    do {
      let token = try RenewedSecret<String>(file: file, named: file, say: say) { bytes in
        let line = try SecretFile.firstLine(of: bytes)
        try check(line)
        return String(decoding: line, as: UTF8.self)
      }
      return { token.value }
    } catch {
      throw ClusterError(.environment, "\(file) has no usable token: \(error). Delete it to get a new one")
    }
  }

  /// How to use the generated token. It names only the file, because output ends up in logs.
  static func advice(url: String, directory: String) -> String {
    let file = ClusterDirectory(directory).dashboardTokenFile
    return """
      It needs the token in \(file). To print a link for your browser:
        echo "\(url)/?token=$(cat \(Shell.word(file)))"
      """
  }

  @Sendable private static func check(_ line: [UInt8]) throws {
    guard AccessPolicy.Authentication.isFit(token: String(decoding: line, as: UTF8.self)) else {
      throw HTTPServerError.tokenUnfit
    }
  }
}
