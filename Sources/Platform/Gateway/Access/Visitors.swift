import HTTPServer
import Social

extension AccessPolicy.Visitors {
  /// What people without a token may read with `--visitors`. A route that is not listed stays closed.
  ///
  /// They count as a user whom no token can name, so they never have the permissions of a server.
  static let ofPlatform = Self(
    paths: [
      "/v1/search", "/v1/trends", "/v1/posts/*", "/v1/users/*", "/v1/users/*/posts", "/v1/users/*/followers",
      "/v1/posts/*/thread", "/v1/posts/*/likes", "/v1/posts/*/views", "/v1/people", "/v1/handles/*", "/v1/for-you",
    ],
    closedParameters: ["as"], user: UserID.nobody.description)
}
