extension ProtobufSchema {
  /// The files that Confluent's serializers expect every reader to have, so they register no references to them.
  /// libprotobuf itself has those in google/protobuf.
  static let commonTypes: [(name: String, text: String)] = [
    file("confluent/type/decimal", message("Decimal", "bytes value", "uint32 precision", "int32 scale")),
    file("confluent/type/variant", message("Variant", "bytes metadata", "bytes value")),
    file("confluent/types/decimal", #"import public "confluent/type/decimal.proto";"#),
    file(
      "google/type/calendar_period",
      enumeration("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR")),
    file(
      "google/type/color", #"import "google/protobuf/wrappers.proto";"#,
      message("Color", "float red", "float green", "float blue", "google.protobuf.FloatValue alpha")),
    file("google/type/date", message("Date", "int32 year", "int32 month", "int32 day")),
    file(
      "google/type/datetime", #"import "google/protobuf/duration.proto";"#,
      message("TimeZone", "string id", "string version"),
      message(
        "DateTime", "int32 year", "int32 month", "int32 day", "int32 hours", "int32 minutes", "int32 seconds",
        "int32 nanos", "google.protobuf.Duration utc_offset", "TimeZone time_zone")),
    file(
      "google/type/dayofweek",
      enumeration("DayOfWeek", "DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY")),
    file("google/type/decimal", message("Decimal", "string value")),
    file(
      "google/type/expr", message("Expr", "string expression", "string title", "string description", "string location")),
    file("google/type/fraction", message("Fraction", "int64 numerator", "int64 denominator")),
    file(
      "google/type/interval", #"import "google/protobuf/timestamp.proto";"#,
      message("Interval", "google.protobuf.Timestamp start_time", "google.protobuf.Timestamp end_time")),
    file("google/type/latlng", message("LatLng", "double latitude", "double longitude")),
    file("google/type/money", message("Money", "string currency_code", "int64 units", "int32 nanos")),
    file(
      "google/type/month",
      enumeration(
        "Month",
        "MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER")),
    file(
      "google/type/postal_address",
      message(
        "PostalAddress", "int32 revision", "string region_code", "string language_code", "string postal_code",
        "string sorting_code", "string administrative_area", "string locality", "string sublocality",
        "repeated string address_lines", "repeated string recipients", "string organization")),
    file("google/type/quaternion", message("Quaternion", "double x", "double y", "double z", "double w")),
    file("google/type/timeofday", message("TimeOfDay", "int32 hours", "int32 minutes", "int32 seconds", "int32 nanos")),
  ]

  /// The package is the file's folder.
  private static func file(_ path: String, _ declarations: String...) -> (name: String, text: String) {
    let package = path.split(separator: "/").dropLast().joined(separator: ".")
    return ("\(path).proto", "syntax = \"proto3\"; package \(package); \(declarations.joined())")
  }

  /// The fields are numbered from 1.
  private static func message(_ name: String, _ fields: String...) -> String {
    "message \(name) { \(fields.enumerated().map { "\($1) = \($0 + 1);" }.joined()) }"
  }

  /// The values are numbered from 0.
  private static func enumeration(_ name: String, _ values: String) -> String {
    "enum \(name) { \(values.split(separator: " ").enumerated().map { "\($1) = \($0);" }.joined()) }"
  }
}
