import JSON

/// Release 0.6 wrapped the options in an object with a checksum, and kept a copy of the file.
extension OptionsFile {
  static func withoutChecksum(_ json: JSON) -> JSON { json["content"] ?? json }

  /// The copy may contain secrets that were removed since.
  static func removeCopy(of path: String) throws(ClusterError) { try LocalFiles.remove(path + ".copy") }
}
