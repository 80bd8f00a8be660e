/// The reason why a scenario could not be run or checked. The text is for people.
public struct LabError: Error, Equatable, Sendable, CustomStringConvertible {
  public var description: String

  public init(_ description: String) { self.description = description }
}
