import CommandLineTool
import RecordInspection

/// The options of `consume` that select records. The dashboard's search has the same filters.
enum FilterOptions {
  private static let key = Option.text("key-contains", "TEXT", help: "Only records whose key contains this text")
  private static let value = Option.text("value-contains", "TEXT", help: "Only records whose value contains this text")
    .alsoCalled("--grep")
  private static let header = Option.repeated(
    "header", short: "H", "NAME[=VALUE]", help: "Only records with this header")
  private static let field = Option.repeated(
    "field", "PATH=VALUE", help: "Only records whose JSON or decoded value has this field: customer.id=42")

  static let options: [OptionSpec] = [key.spec, value.spec, header.spec, field.spec].under("Filters")

  static func filter(_ arguments: Arguments) throws -> RecordFilter {
    var filter = RecordFilter()
    filter.key = Array(arguments[key].utf8)
    filter.value = Array(arguments[value].utf8)
    filter.headers = arguments[header].map { RecordFilter.Header($0) }
    for text in arguments[field] {
      guard let condition = FieldCondition(text) else {
        throw UsageError(
          "--field must have the form PATH=VALUE, such as customer.id=42; got “\(text)”", path: arguments.path)
      }
      filter.fields.append(condition)
    }
    return filter
  }
}
