#define _GNU_SOURCE
#include "CByteSearch.h"

#include <string.h>

bool contains_bytes(const void *bytes, size_t length, const void *pattern, size_t pattern_length) {
  return memmem(bytes, length, pattern, pattern_length) != NULL;
}
