extension OffsetFetchRequest {
  /// Asks a coordinator for all committed offsets of these groups. Versions before 8 carry only the first group.
  ///
  /// - Parameter requiresStable: whether an offset that an open transaction changes is an error.
  package init(allOffsetsOf names: [String], requiresStable: Bool = false) {
    self.init()
    requireStable = requiresStable
    groupId = names.first ?? ""
    topics = nil
    groups = names.map { name in
      var group = OffsetFetchRequestGroup()
      group.groupId = name
      group.topics = nil
      return group
    }
  }
}

extension DescribeShareGroupOffsetsRequest {
  /// Asks a coordinator for all starts of this share group.
  package init(allStartsOf name: String) {
    self.init()
    var group = DescribeShareGroupOffsetsRequestGroup()
    group.groupId = name
    group.topics = nil
    groups = [group]
  }
}

extension ListGroupsResponse.ListedGroup {
  package var isShareGroup: Bool { groupType.lowercased() == "share" }
}
