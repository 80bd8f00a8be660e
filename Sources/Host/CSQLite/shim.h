#pragma once
#include <sqlite3.h>

#include "commit.h"

/// Otherwise every allocation of SQLite takes a global lock. (Swift cannot call the variadic sqlite3_config.)
static inline int streamsocial_sqlite_count_no_memory(void) { return sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }
