/// The codecs' contexts and a buffer, kept from one batch's check to the next. New ones would cost more than a small
/// batch does, because the system must map and clear their memory.
///
/// It belongs to one thread. A batch's result never depends on the batches before it.
public final class SpareCodecs {
  let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: UnfoldedRecords.usualBytes, alignment: 16)
  private var streams = [(any CodecStream)?](repeating: nil, count: CompressionCodec.allCases.count)

  public init() {}

  deinit { memory.deallocate() }

  /// A stream for this input, if there is one to reuse.
  func take(for input: UnsafeRawBufferPointer, codec: CompressionCodec, limit: Int) -> (any CodecStream)? {
    streams[codec.rawValue]?.restart(input, limit: limit) == true ? streams[codec.rawValue].take() : nil
  }

  /// Only for a stream that has reached its end. After an error, liblz4 does not reset its whole context.
  func keep(_ stream: any CodecStream, codec: CompressionCodec) {
    if stream.isWorthKeeping { streams[codec.rawValue] = stream }
  }
}
