import CAvro
import Libc

/// The memory of libavro while it reads one record. The library allocates whatever length a damaged record claims, and
/// does not free it when the record then ends too early.
final class AvroAllocator {
  private let blockBytesMax: Int
  private var blocks: [UnsafeMutableRawPointer] = []
  private(set) var hasRefused = false

  /// No value is longer than its record. The rest is for the library's own small structures.
  init(recordBytes: Int) { blockBytesMax = recordBytes + 256 }

  deinit { for block in blocks { free(block) } }

  /// No other thread may use libavro meanwhile.
  func use<Value>(for work: () -> Value) -> Value {
    var state = avro_allocator_state()
    state.user_data = Unmanaged.passUnretained(self).toOpaque()
    state.alloc = { allocator, block, _, size in
      allocator.flatMap { Unmanaged<AvroAllocator>.fromOpaque($0).takeUnretainedValue().resize(block, to: size) }
    }
    let previous = cavro_swap_allocator(state)
    defer { withExtendedLifetime(self) { _ = cavro_swap_allocator(previous) } }
    return work()
  }

  /// Like `realloc`. A size of 0 frees the block.
  private func resize(_ block: UnsafeMutableRawPointer?, to size: Int) -> UnsafeMutableRawPointer? {
    guard (block == nil ? 1 : 0) <= size, size <= blockBytesMax else {
      hasRefused = true
      return nil
    }
    blocks.removeAll { $0 == block }
    guard size > 0, let resized = realloc(block, size) else {
      free(block)
      return nil
    }
    blocks.append(resized)
    return resized
  }
}
