// Compares crc32c_update with a computation bit by bit. scripts/test-arm runs it.
#include <stdio.h>

#include "CCRC32C.h"

static uint8_t data[10000];

int main(void) {
  uint32_t seed = 1;
  for (size_t i = 0; i < sizeof data; i++) data[i] = (seed = seed * 1664525 + 1013904223) >> 24;
  int wrong = crc32c_update(0, "123456789", 9) != 0xe3069283, count = 1;
  for (size_t start = 0; start < 8; start++) {
    uint32_t expected = ~0u;
    for (size_t length = 0; start + length < sizeof data; length++, count++) {
      const uint8_t *p = data + start;
      uint32_t inTwoParts = crc32c_update(crc32c_update(0, p, length / 3), p + length / 3, length - length / 3);
      wrong += crc32c_update(0, p, length) != ~expected || inTwoParts != ~expected;
      expected ^= p[length];
      for (int bit = 0; bit < 8; bit++) expected = expected & 1 ? (expected >> 1) ^ 0x82f63b78 : expected >> 1;
    }
  }
  printf("%d of %d checksums are wrong\n", wrong, count);
  return wrong != 0;
}
