// `WireFormat` has the coder and the frequent messages. This module adds all others, and is not optimized: its
// generated code only calls the coder, and optimizing it would be a tenth of the whole build.
@_exported import WireFormat
