/// A file with a secret in its first line: a token or a key.
public enum SecretFile {
  /// The first line without its line feed. Nil if the file does not exist.
  public static func read(_ path: String) -> [UInt8]? {
    LocalFiles.read(path).map { Array($0.utf8.prefix { $0 != 10 && $0 != 13 }) }
  }
}
