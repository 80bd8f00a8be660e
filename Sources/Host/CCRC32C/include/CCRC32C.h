#pragma once
#include <stddef.h>
#include <stdint.h>

/// The CRC-32C of `length` bytes at `data`. `crc`: the checksum of the bytes before them, or 0. Uses the processor's
/// instruction, or tables if there is none.
uint32_t crc32c_update(uint32_t crc, const void *_Nonnull data, size_t length);

/// The same, always with tables.
uint32_t crc32c_update_portable(uint32_t crc, const void *_Nonnull data, size_t length);
