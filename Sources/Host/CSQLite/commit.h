#pragma once
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

// A commit that writes SQLite's log in large pieces. SQLite itself makes two system calls for each changed page, which
// cost more than the change. The file gets the same bytes in the same order.
//
// The log consists of frames: a header of 24 bytes, then a page. Bytes 4 to 7 of the header are not zero in the frame
// that commits (https://sqlite.org/fileformat2.html#walformat). From that header on nothing is held back. So SQLite
// learns of every failed write before it tells readers about the commit.

typedef struct {
  /// The first member, so that the file's pointer to its methods also leads to the rest.
  sqlite3_io_methods methods;
  const sqlite3_io_methods *own;
  sqlite3_int64 offset;
  int count;
  /// SQLite's files take less than 128 KiB with one write.
  char bytes[120 << 10];
} streamsocial_held_writes;

static inline int streamsocial_write_held(sqlite3_file *file, streamsocial_held_writes *held) {
  int count = held->count;
  held->count = 0;
  return count == 0 ? SQLITE_OK : held->own->xWrite(file, held->bytes, count, held->offset);
}

static inline int streamsocial_hold_write(sqlite3_file *file, const void *bytes, int count, sqlite3_int64 offset) {
  streamsocial_held_writes *held = (streamsocial_held_writes *)file->pMethods;
  if (offset != held->offset + held->count || held->count + count > (int)sizeof held->bytes) {
    int code = streamsocial_write_held(file, held);
    if (code != SQLITE_OK) return code;
    held->offset = offset;
  }
  // A page has at most 64 KiB.
  memcpy(held->bytes + held->count, bytes, count);
  held->count += count;
  if (count != 24 || memcmp((const char *)bytes + 4, "\0\0\0\0", 4) == 0) return SQLITE_OK;
  file->pMethods = held->own;
  return streamsocial_write_held(file, held);
}

static inline int streamsocial_read_after_held(sqlite3_file *file, void *bytes, int count, sqlite3_int64 offset) {
  streamsocial_held_writes *held = (streamsocial_held_writes *)file->pMethods;
  int code = streamsocial_write_held(file, held);
  return code == SQLITE_OK ? held->own->xRead(file, bytes, count, offset) : code;
}

static inline int streamsocial_sync_after_held(sqlite3_file *file, int flags) {
  streamsocial_held_writes *held = (streamsocial_held_writes *)file->pMethods;
  int code = streamsocial_write_held(file, held);
  return code == SQLITE_OK ? held->own->xSync(file, flags) : code;
}

/// Commits the open transaction of a database whose `journal_mode` is WAL. If the commit fails, writes that are still
/// held back belong to no commit, and are dropped.
static inline int streamsocial_commit_to_log(sqlite3 *database) {
  sqlite3_file *file = NULL;
  sqlite3_file_control(database, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
  streamsocial_held_writes *held = file != NULL && file->pMethods != NULL ? malloc(sizeof *held) : NULL;
  if (held != NULL) {
    held->own = file->pMethods;
    held->methods = *held->own;
    held->methods.xWrite = streamsocial_hold_write;
    held->methods.xRead = streamsocial_read_after_held;
    held->methods.xSync = streamsocial_sync_after_held;
    held->offset = 0;
    held->count = 0;
    file->pMethods = &held->methods;
  }
  int code = sqlite3_exec(database, "COMMIT", NULL, NULL, NULL);
  if (held != NULL && file->pMethods == &held->methods) file->pMethods = held->own;
  free(held);
  return code;
}
