#pragma once
#include <stdbool.h>
#include <stdint.h>

/// When the file at `path` was created, in nanoseconds since 1970. 0 if the disk does not store this, or if copies may
/// keep the time of the original, as on macOS.
int64_t file_birth(const char *_Nonnull path);

/// Identifies the mount of the file system that contains `path`. Not reused until a reboot. 0 if unknown, as on macOS.
uint64_t unique_mount_id(const char *_Nonnull path);

/// Asks the system to begin writing `count` bytes from `position` on to the disk. Does not wait until they are there.
/// Does nothing on macOS.
void start_writing(int file, int64_t position, int64_t count);

/// Reads `count` bytes of a file from `position` on, so that the system has them in its cache. Errors are ignored.
/// True if the disk had to be read; always false on macOS.
bool load_into_cache(const char *_Nonnull path, int64_t position, int64_t count);

/// Lets the system forget its copy of these bytes, unless they have yet to be written. Does nothing on macOS.
void drop_from_cache(const char *_Nonnull path, int64_t position, int64_t count);

/// Writes back the file system that contains `path`; on macOS, all file systems. Errors are ignored.
void sync_file_system(const char *_Nonnull path);
