import CGatewayWeb
import HTTPServer

/// The page's files, which are compiled into the binary.
public enum WebFiles {
  /// The path, type and content of each file.
  public static var assets: [HTTPAsset] {
    (0..<gateway_web_file_count()).map { number in
      var asset = asset(gateway_web_file(number))
      if asset.path == "/" { asset.headers = [("Content-Security-Policy", policy)] }
      return asset
    }
  }

  /// Users' pictures are on the app's own servers. Nothing else may come from another site.
  private static let policy =
    "default-src 'self'; img-src 'self' data: https: http:; object-src 'none'; base-uri 'none'; form-action 'self'; "
    + "frame-ancestors 'none'"

  /// The API's description for tools.
  static var openAPI: HTTPAsset { asset(gateway_openapi()) }

  private static func asset(_ file: gateway_web_file) -> HTTPAsset {
    HTTPAsset(
      path: String(cString: file.path), contentType: String(cString: file.content_type),
      body: Array(UnsafeBufferPointer(start: file.bytes, count: file.size)))
  }
}
