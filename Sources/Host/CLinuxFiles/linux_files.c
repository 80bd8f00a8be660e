// Linux declares these calls only with this definition, so Swift cannot call them.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include "CLinuxFiles.h"

#ifdef __linux__
#include <fcntl.h>
#include <sys/stat.h>

int64_t file_birth(const char *path) {
  struct statx status;
  if (statx(AT_FDCWD, path, 0, STATX_BTIME, &status) != 0 || (status.stx_mask & STATX_BTIME) == 0) return 0;
  // Unsigned, because a damaged disk may return any number.
  return (int64_t)((uint64_t)status.stx_btime.tv_sec * 1000000000u + status.stx_btime.tv_nsec);
}

void start_writing(int file, int64_t position, int64_t count) {
  // An error does not matter here: the next sync of the file reports it.
  (void)sync_file_range(file, position, count, SYNC_FILE_RANGE_WRITE);
}
#else
int64_t file_birth(const char *path) {
  (void)path;
  return 0;
}

void start_writing(int file, int64_t position, int64_t count) {
  (void)file;
  (void)position;
  (void)count;
}
#endif
