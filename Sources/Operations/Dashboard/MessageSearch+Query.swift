import HTTPServer
import RecordInspection

extension MessageSearch {
  /// Parses the query. Every number and text has a limit.
  init(_ request: HTTPRequest, registry: SchemaRegistry?) throws(APIError) {
    func number(_ name: String, _ range: ClosedRange<Int64>) throws(APIError) -> Int64? {
      guard let text = request.query(name), !text.isEmpty else { return nil }
      guard let value = Int64(text), range.contains(value) else {
        throw Self.refusal("\(name) must be a number from \(range.lowerBound) to \(range.upperBound)")
      }
      return value
    }
    self.init(inspector: RecordInspector(filter: try Self.filter(of: request), registry: registry))
    if let id = try number("partition", 0...Int64(Int32.max)) { partition = Int32(clamping: id) }
    if let number = try number("limit", 1...Int64(Self.limitMax)) { limit = Int(number) }
    if let milliseconds = try number("timeout", 0...Self.timeoutMaxMilliseconds) {
      timeout = .milliseconds(milliseconds)
    }
    let (before, offsets) = (try Self.places("before", request), try Self.places("offsets", request))
    let start = request.query("from") ?? "newest"
    switch start {
    case "newest": from = .newest
    case "offset":
      let offset = try number("offset", 0...Int64.max)
      guard offset != nil || !offsets.isEmpty else { throw Self.refusal("from=offset needs offset=NUMBER") }
      from = .offset(offset ?? 0)
    case "time":
      guard let time = try number("time", 0...Int64.max) else {
        throw Self.refusal("from=time needs time=MILLISECONDS since 1970")
      }
      from = .time(time)
    default: throw Self.refusal("from must be newest, offset or time")
    }
    guard before.isEmpty || isNewest && partition == nil else {
      throw Self.refusal("before needs from=newest, and cannot be combined with partition")
    }
    guard offsets.isEmpty || start == "offset" && partition == nil else {
      throw Self.refusal("offsets needs from=offset, and cannot be combined with partition")
    }
    places = isNewest ? before : offsets
    let probes = request.query("probes") ?? "show"
    guard probes == "show" || probes == "hide" else { throw Self.refusal("probes must be show or hide") }
    hidesProbes = probes == "hide"
  }

  private static func refusal(_ message: String) -> APIError { APIError(400, "bad_query", message) }

  private static func filter(of request: HTTPRequest) throws(APIError) -> RecordFilter {
    var filter = RecordFilter()
    for (name, text) in request.query where ["key", "value", "header", "field"].contains(name) && !text.isEmpty {
      guard text.utf8.count <= 1024 else { throw refusal("\(name) can have at most 1,024 bytes") }
      switch name {
      case "key": filter.key = Array(text.utf8)
      case "value": filter.value = Array(text.utf8)
      case "header": filter.headers.append(RecordFilter.Header(text))
      default:
        guard let condition = FieldCondition(text) else {
          throw refusal("field must have the form PATH=VALUE, such as customer.id=42")
        }
        filter.fields.append(condition)
      }
    }
    return filter
  }

  /// Parses offsets by partition: `0:4711,2:12`.
  private static func places(_ name: String, _ request: HTTPRequest) throws(APIError) -> [Int32: Int64] {
    guard let text = request.query(name), !text.isEmpty else { return [:] }
    var found: [Int32: Int64] = [:]
    for place in text.split(separator: ",", omittingEmptySubsequences: false) {
      let numbers = place.split(separator: ":", omittingEmptySubsequences: false)
      guard numbers.count == 2, let partition = Int32(numbers[0]), let offset = Int64(numbers[1]), partition >= 0,
        offset >= 0, found.updateValue(offset, forKey: partition) == nil
      else { throw refusal("\(name) must have the form PARTITION:OFFSET,PARTITION:OFFSET,…") }
    }
    return found
  }
}
