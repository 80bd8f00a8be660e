#include "CRE2.h"

#include <re2/re2.h>
#include <time.h>

struct cre2_pattern : RE2 {
  using RE2::RE2;
};

cre2_pattern *cre2_compile(const char *expression, size_t length, int64_t memory_bytes) {
  RE2::Options options(RE2::Quiet);
  options.set_never_capture(true);
  options.set_max_mem(memory_bytes);
  return new cre2_pattern(re2::StringPiece(expression, length), options);
}

void cre2_free(cre2_pattern *pattern) { delete pattern; }

const char *cre2_error(const cre2_pattern *pattern) { return pattern->ok() ? nullptr : pattern->error().c_str(); }

long cre2_size(const cre2_pattern *pattern) { return pattern->ProgramSize(); }

bool cre2_matches_whole(const cre2_pattern *pattern, const char *text, size_t length) {
  return pattern->Match(re2::StringPiece(text, length), 0, length, RE2::ANCHOR_BOTH, nullptr, 0);
}

int64_t cre2_thread_nanoseconds(void) {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return int64_t{time.tv_sec} * 1000000000 + time.tv_nsec;
}
