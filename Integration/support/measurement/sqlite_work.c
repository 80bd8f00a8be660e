// Counts a process's work in SQLite. Load it with LD_PRELOAD; SQLITE_WORK_FILE names a file of three 64-bit counters.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static struct {
  _Atomic int64_t statements, steps, pages;
} *work;
static int (*real_step)(sqlite3_stmt *);

__attribute__((constructor)) static void map_counters(void) {
  const char *path = getenv("SQLITE_WORK_FILE");
  int file = path ? open(path, O_RDWR) : -1;
  work = mmap(NULL, sizeof *work, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  real_step = dlsym(RTLD_NEXT, "sqlite3_step");
  if (work == MAP_FAILED || !real_step) abort();
  close(file);
}

static int read_and_reset(sqlite3 *database, int counter) {
  int value = 0, highest = 0;
  sqlite3_db_status(database, counter, &value, &highest, 1);
  return value;
}

int sqlite3_step(sqlite3_stmt *statement) {
  work->statements += !sqlite3_stmt_busy(statement);
  int result = real_step(statement);
  work->steps += sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_VM_STEP, 1);
  // FTS5 can read any number of pages in one VM step.
  sqlite3 *database = sqlite3_db_handle(statement);
  work->pages += read_and_reset(database, SQLITE_DBSTATUS_CACHE_HIT);
  work->pages += read_and_reset(database, SQLITE_DBSTATUS_CACHE_MISS);
  return result;
}
