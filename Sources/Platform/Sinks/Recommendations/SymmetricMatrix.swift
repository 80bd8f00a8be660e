/// Inverts symmetric, positive definite matrices with Cholesky's method.
///
/// Nearly all the work is products of rows, whose numbers are next to each other in memory. `addProducts` computes nine
/// products at a time from numbers in the processor's cache.
enum SymmetricMatrix {
  private typealias Rows = UnsafeMutablePointer<Double>

  /// The number of columns that are computed together.
  private static let blockSize = 48
  /// The number of values of each row to multiply before the next rows, so that they stay in the cache.
  private static let stretch = 128

  /// `matrix` has `count` rows of `count`.
  static func invert(_ matrix: inout [Double], count: Int) {
    precondition(matrix.count == count * count, "a matrix of \(count) rows cannot have \(matrix.count) numbers")
    var inverse = [Double](repeating: 0, count: matrix.count)
    matrix.withUnsafeMutableBufferPointer { matrix in
      inverse.withUnsafeMutableBufferPointer { inverse in
        guard let lower = matrix.baseAddress, let columns = inverse.baseAddress else { return }
        factor(lower, count)
        invertFactor(lower, columns, count)
        multiply(columns, into: lower, count)
      }
    }
  }

  private static func blocks(_ count: Int) -> [Range<Int>] {
    stride(from: 0, to: count, by: blockSize).map { $0..<min($0 + blockSize, count) }
  }

  /// A = L Lᵀ. L replaces the lower half.
  private static func factor(_ a: Rows, _ count: Int) {
    for block in blocks(count) {
      let first = block.lowerBound
      addProducts(-1, a, a, over: 0..<first, to: a, rows: first..<count, columns: block, count)
      for row in first..<count {
        let this = a + row * count
        for column in first..<min(row, block.upperBound) {
          let other = a + column * count
          this[column] = (this[column] - product(this + first, other + first, column - first)) / other[column]
        }
        if row < block.upperBound {
          let square = this[row] - product(this + first, this + first, row - first)
          this[row] = max(square, .leastNormalMagnitude).squareRoot()
        }
      }
    }
  }

  /// Computes the columns of L⁻¹, each as a row. `columns` must have only zeros.
  private static func invertFactor(_ lower: Rows, _ columns: Rows, _ count: Int) {
    for block in blocks(count) {
      let first = block.lowerBound
      for earlier in blocks(first) {
        let range = earlier.lowerBound..<first
        addProducts(-1, columns, lower, over: range, to: columns, rows: earlier, columns: block, count)
      }
      for column in 0..<block.upperBound {
        let this = columns + column * count
        if column >= first { this[column] = 1 }
        let start = max(first, column)
        for row in start..<block.upperBound {
          let factor = lower + row * count
          this[row] = (this[row] - product(factor + start, this + start, row - start)) / factor[row]
        }
      }
    }
  }

  /// A⁻¹ = L⁻ᵀ L⁻¹.
  private static func multiply(_ columns: Rows, into result: Rows, _ count: Int) {
    for block in blocks(count) {
      for row in block { (result + row * count).update(repeating: 0, count: block.upperBound) }
      for earlier in blocks(block.upperBound) {
        let range = block.lowerBound..<count
        addProducts(1, columns, columns, over: range, to: result, rows: block, columns: earlier, count)
      }
    }
    for row in 0..<count {
      for column in 0..<row { result[column * count + row] = result[row * count + column] }
    }
  }

  /// target[i, j] += factor · Σ left[i, k] right[j, k], for all k in `range`.
  private static func addProducts(
    _ factor: Double, _ left: Rows, _ right: Rows, over range: Range<Int>, to target: Rows, rows: Range<Int>,
    columns: Range<Int>, _ count: Int
  ) {
    for start in stride(from: range.lowerBound, to: range.upperBound, by: stretch) {
      let length = min(stretch, range.upperBound - start)
      var row = rows.lowerBound
      while row + 3 <= rows.upperBound {
        let a = left + row * count + start
        let sums = target + row * count
        var column = columns.lowerBound
        while column + 3 <= columns.upperBound {
          addNineProducts(factor, a, right + column * count + start, length, to: sums + column, count)
          column += 3
        }
        while column < columns.upperBound {
          let b = right + column * count + start
          for next in 0..<3 { sums[next * count + column] += factor * product(a + next * count, b, length) }
          column += 1
        }
        row += 3
      }
      while row < rows.upperBound {
        let a = left + row * count + start
        for column in columns {
          target[row * count + column] += factor * product(a, right + column * count + start, length)
        }
        row += 1
      }
    }
  }

  /// Three rows by three: each number that is read from memory is used three times.
  @inline(__always)
  private static func addNineProducts(
    _ factor: Double, _ a: Rows, _ b: Rows, _ length: Int, to sums: Rows, _ count: Int
  ) {
    var s00 = SIMD2<Double>.zero
    var (s01, s02, s10, s11, s12, s20, s21, s22) = (s00, s00, s00, s00, s00, s00, s00, s00)
    let (a0, a1, a2) = (a, a + count, a + 2 * count)
    let (b0, b1, b2) = (b, b + count, b + 2 * count)
    var index = 0
    while index + 2 <= length {
      let (y0, y1, y2) = (pair(b0 + index), pair(b1 + index), pair(b2 + index))
      let x0 = pair(a0 + index)
      s00 += x0 * y0
      s01 += x0 * y1
      s02 += x0 * y2
      let x1 = pair(a1 + index)
      s10 += x1 * y0
      s11 += x1 * y1
      s12 += x1 * y2
      let x2 = pair(a2 + index)
      s20 += x2 * y0
      s21 += x2 * y1
      s22 += x2 * y2
      index += 2
    }
    if index < length {
      let last = SIMD3(b0[index], b1[index], b2[index])
      let (x0, x1, x2) = (a0[index] * last, a1[index] * last, a2[index] * last)
      (s00.x, s01.x, s02.x) = (s00.x + x0.x, s01.x + x0.y, s02.x + x0.z)
      (s10.x, s11.x, s12.x) = (s10.x + x1.x, s11.x + x1.y, s12.x + x1.z)
      (s20.x, s21.x, s22.x) = (s20.x + x2.x, s21.x + x2.y, s22.x + x2.z)
    }
    let (r0, r1, r2) = (sums, sums + count, sums + 2 * count)
    r0[0] += factor * s00.sum()
    r0[1] += factor * s01.sum()
    r0[2] += factor * s02.sum()
    r1[0] += factor * s10.sum()
    r1[1] += factor * s11.sum()
    r1[2] += factor * s12.sum()
    r2[0] += factor * s20.sum()
    r2[1] += factor * s21.sum()
    r2[2] += factor * s22.sum()
  }

  @inline(__always)
  private static func pair(_ numbers: Rows) -> SIMD2<Double> {
    UnsafeRawPointer(numbers).loadUnaligned(as: SIMD2<Double>.self)
  }

  /// Σ a[i] b[i]
  @inline(__always)
  private static func product(_ a: Rows, _ b: Rows, _ length: Int) -> Double {
    var (even, odd) = (SIMD2<Double>.zero, SIMD2<Double>.zero)
    var index = 0
    while index + 4 <= length {
      even += pair(a + index) * pair(b + index)
      odd += pair(a + index + 2) * pair(b + index + 2)
      index += 4
    }
    var sum = (even + odd).sum()
    while index < length {
      sum += a[index] * b[index]
      index += 1
    }
    return sum
  }
}
