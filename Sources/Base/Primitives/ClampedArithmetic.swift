/// Arithmetic for numbers from outside. A result that does not fit the type becomes the nearest value that does.
///
/// So the order of numbers is kept, and no request can trap a broker or turn a time in the far future into one in the
/// past.
extension FixedWidthInteger {
  @inlinable public func adding(clamping other: Self) -> Self {
    let (sum, overflow) = addingReportingOverflow(other)
    return overflow ? (other > 0 ? .max : .min) : sum
  }

  @inlinable public func subtracting(clamping other: Self) -> Self {
    let (difference, overflow) = subtractingReportingOverflow(other)
    return overflow ? (other > 0 ? .min : .max) : difference
  }

  @inlinable public func multiplied(clamping other: Self) -> Self {
    let (product, overflow) = multipliedReportingOverflow(by: other)
    return overflow ? ((self < 0) == (other < 0) ? .max : .min) : product
  }
}
