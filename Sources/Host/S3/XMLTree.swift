import CExpat

/// An XML element, parsed with libexpat. Attributes and namespace prefixes are dropped.
struct XMLTree {
  let name: String
  private var content: [UInt8] = []
  private var children: [XMLTree] = []

  var text: String { String(decoding: content, as: UTF8.self) }

  func all(_ name: String) -> [XMLTree] { children.filter { $0.name == name } }

  /// The first element with this name, at any depth.
  func first(_ name: String) -> XMLTree? {
    if self.name == name { return self }
    for child in children {
      if let found = child.first(name) { return found }
    }
    return nil
  }

  private init(name: String) { self.name = name }

  /// The root element. Nil unless the bytes are a whole, well-formed document without a DTD.
  init?(parsing document: [UInt8]) {
    // S3 may send whitespace to keep the connection alive.
    let bytes = document.drop { $0 <= 0x20 }
    guard let count = Int32(exactly: bytes.count), let parser = XML_ParserCreate(nil) else { return nil }
    let builder = Builder(parser)
    XML_SetUserData(parser, Unmanaged.passUnretained(builder).toOpaque())
    XML_SetStartDoctypeDeclHandler(parser) { context, _, _, _, _ in Builder.of(context)?.stop() }
    XML_SetStartElementHandler(parser) { context, name, _ in
      if let name { Builder.of(context)?.begin(String(cString: name)) }
    }
    XML_SetEndElementHandler(parser) { context, _ in Builder.of(context)?.end() }
    XML_SetCharacterDataHandler(parser) { context, text, count in
      Builder.of(context)?.append(UnsafeRawBufferPointer(start: text, count: Int(count)))
    }
    let status = bytes.withUnsafeBytes {
      XML_Parse(parser, $0.assumingMemoryBound(to: CChar.self).baseAddress, count, 1)
    }
    XML_ParserFree(parser)
    guard let root = builder.stack.first?.children.first, status == XML_STATUS_OK else { return nil }
    self = root
  }

  private final class Builder {
    /// Bounds the recursion over the tree.
    private static let maximumDepth = 32

    private let parser: XML_Parser
    /// The document, and the elements that have not ended yet.
    private(set) var stack = [XMLTree(name: "")]

    init(_ parser: XML_Parser) { self.parser = parser }

    static func of(_ context: UnsafeMutableRawPointer?) -> Builder? {
      context.map { Unmanaged<Builder>.fromOpaque($0).takeUnretainedValue() }
    }

    func stop() { XML_StopParser(parser, 0) }

    func begin(_ name: String) {
      stack.append(XMLTree(name: String(name.split(separator: ":").last ?? "")))
      if stack.count > Self.maximumDepth { stop() }
    }

    func append(_ text: UnsafeRawBufferPointer) { stack[stack.count - 1].content += text }

    func end() {
      let element = stack.removeLast()
      stack[stack.count - 1].children.append(element)
    }
  }
}
