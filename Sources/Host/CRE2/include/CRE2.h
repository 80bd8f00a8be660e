// What the project needs of RE2, which has no interface for C. Any thread may use a compiled pattern.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cre2_pattern cre2_pattern;

/// The result may hold an error instead of a program. The caller frees it.
cre2_pattern *_Nonnull cre2_compile(const char *_Nonnull expression, size_t length, int64_t memory_bytes);
void cre2_free(cre2_pattern *_Nonnull pattern);

/// Why the expression is invalid, or NULL.
const char *_Nullable cre2_error(const cre2_pattern *_Nonnull pattern);

/// The number of instructions. A match takes at most this many steps for each byte.
long cre2_size(const cre2_pattern *_Nonnull pattern);

bool cre2_matches_whole(const cre2_pattern *_Nonnull pattern, const char *_Nonnull text, size_t length);

/// The processor time of this thread. RE2 does not count its own work.
int64_t cre2_thread_nanoseconds(void);

#ifdef __cplusplus
}
#endif
