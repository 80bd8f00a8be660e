/// A part of a user's profile. An event `profile` changes only the parts that it has.
public enum ProfileField: String, CaseIterable, Sendable {
  case name, handle, picture, bio

  public var maximumBytes: Int {
    switch self {
    case .name: 400
    case .handle: 128
    case .picture, .bio: 4000
    }
  }

  public var field: EventField {
    switch self {
    case .name: .name
    case .handle: .handle
    case .picture: .picture
    case .bio: .bio
    }
  }
}
