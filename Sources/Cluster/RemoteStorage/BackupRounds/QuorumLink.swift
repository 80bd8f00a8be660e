import Wire

/// All that the backup uses of the broker's calls to the active controller. It calls it on the data loop.
package protocol QuorumLink {
  func describeQuorum(
    _ request: DescribeQuorumRequest, version: Int16, _ done: @escaping (DescribeQuorumResponse) -> Void)
}
