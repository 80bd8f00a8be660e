/// Stops the process if one of our own rules is broken, in release builds too. A crash only costs availability;
/// continuing could corrupt data. Never use it to check input from outside.
@inlinable public func invariant(
  _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String,
  file: StaticString = #fileID, line: UInt = #line
) {
  if !condition() { invariantBroken(message(), file: file, line: line) }
}

@usableFromInline @inline(never)
func invariantBroken(_ message: String, file: StaticString, line: UInt) -> Never {
  fatalError("invariant broken at \(file):\(line): \(message)")
}
