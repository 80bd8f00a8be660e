#pragma once
#include <avro.h>

// Some of libavro's errors are put before the last one, instead of replacing it.
static inline void cavro_clear_error(void) { avro_set_error("%s", ""); }

// Returns the previous allocator.
static inline struct avro_allocator_state cavro_swap_allocator(struct avro_allocator_state next) {
  struct avro_allocator_state previous = AVRO_CURRENT_ALLOCATOR;
  AVRO_CURRENT_ALLOCATOR = next;
  return previous;
}
