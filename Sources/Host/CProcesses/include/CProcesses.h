#pragma once
#include <stdbool.h>

/// Makes this process the parent of its orphaned descendants. Does nothing on macOS.
void become_subreaper(void);

/// Reaps children that have exited, but not `except`. Returns whether any child is left.
bool reap_children(int except);

/// Opens an empty file without a name, which is closed on exec. It is in memory on Linux. Returns -1 and sets errno on
/// failure.
int open_anonymous_file(void);

/// Tries to make a pipe hold at least this many bytes. Does nothing on macOS.
void grow_pipe(int descriptor, int bytes);

/// The bytes written to a pipe or socket that its reader has not yet read. 0 if unknown.
int unread_bytes(int descriptor);
