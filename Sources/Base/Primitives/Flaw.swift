#if PlantedFlaws
  /// The rule that this process breaks on purpose, so that a simulation can find it. Set once, before anything else
  /// runs.
  public enum PlantedFlaw {
    nonisolated(unsafe) public static var name = ""
    nonisolated(unsafe) public static var isPlanted = false

    public static func plant(_ name: String) {
      self.name = name
      isPlanted = !name.isEmpty
    }
  }

  /// Whether the rule at this place is broken on purpose.
  @inlinable public func flaw(_ name: StaticString) -> Bool {
    PlantedFlaw.isPlanted && PlantedFlaw.name == name.description
  }
#else
  /// Always false, so the compiler removes the name and the code that depends on it. Only builds with the trait
  /// `PlantedFlaws` have flaws.
  @inlinable @inline(__always) public func flaw(_ name: StaticString) -> Bool { false }
#endif
