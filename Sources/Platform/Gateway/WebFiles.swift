import CGatewayWeb
import HTTPServer

/// The page's files, which are compiled into the binary.
public enum WebFiles {
  /// The path, type and content of each file.
  public static var assets: [HTTPAsset] {
    (0..<gateway_web_file_count()).map { asset(gateway_web_file($0)) }
  }

  /// The API's description for tools.
  static var openAPI: HTTPAsset { asset(gateway_openapi()) }

  private static func asset(_ file: gateway_web_file) -> HTTPAsset {
    HTTPAsset(
      path: String(cString: file.path), contentType: String(cString: file.content_type),
      body: Array(UnsafeBufferPointer(start: file.bytes, count: file.size)))
  }
}
