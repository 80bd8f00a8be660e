#pragma once
#include <sqlite3.h>

#include "commit.h"

/// Otherwise every allocation of SQLite takes a global lock. (Swift cannot call the variadic sqlite3_config.)
static inline int streamsocial_sqlite_count_no_memory(void) { return sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

/// Makes query plans independent of parameter values. Otherwise SQLite recompiles a statement on every run if a
/// parameter could select a partial index, as in `kind = ?`. To use such an index, write its condition with literals.
static inline int streamsocial_sqlite_keep_plans(sqlite3 *database) {
  return sqlite3_db_config(database, SQLITE_DBCONFIG_ENABLE_QPSG, 1, (int *)NULL);
}
