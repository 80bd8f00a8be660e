// CRC-32C (Castagnoli, reflected polynomial 0x82f63b78).
//
// x86-64 with SSE4.2 and most 64-bit Arm processors have an instruction for it. That takes up to three cycles, but one
// can start in every cycle. So three streams of a fixed length are computed side by side. A table then joins them: it
// advances a checksum over that many zero bytes. Other processors use tables for eight bytes at a time (slicing by eight).

#include "CCRC32C.h"

#include <pthread.h>
#include <string.h>

#define POLYNOMIAL 0x82f63b78u
#define LANE 1024

static uint32_t slices[8][256];
static uint32_t advance_lane[4][256];
static pthread_once_t tables_once = PTHREAD_ONCE_INIT;

static uint32_t times_matrix(const uint32_t *matrix, uint32_t vector) {
  uint32_t sum = 0;
  for (; vector != 0; vector >>= 1, matrix++)
    if (vector & 1) sum ^= *matrix;
  return sum;
}

static void make_tables(void) {
  for (uint32_t byte = 0; byte < 256; byte++) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >> 1) ^ POLYNOMIAL : crc >> 1;
    slices[0][byte] = crc;
  }
  for (int slice = 1; slice < 8; slice++)
    for (uint32_t byte = 0; byte < 256; byte++) {
      uint32_t crc = slices[slice - 1][byte];
      slices[slice][byte] = (crc >> 8) ^ slices[0][crc & 0xff];
    }
  // How LANE zero bytes change each single bit of a checksum.
  uint32_t operator[32];
  for (int bit = 0; bit < 32; bit++) {
    uint32_t crc = 1u << bit;
    for (int i = 0; i < LANE; i++) crc = (crc >> 8) ^ slices[0][crc & 0xff];
    operator[bit] = crc;
  }
  for (int position = 0; position < 4; position++)
    for (uint32_t byte = 0; byte < 256; byte++)
      advance_lane[position][byte] = times_matrix(operator, byte << (8 * position));
}

static uint32_t update_table(uint32_t crc, const uint8_t *p, size_t n) {
  while (n >= 8) {
    uint32_t low = crc ^ ((uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24);
    crc = slices[7][low & 0xff] ^ slices[6][(low >> 8) & 0xff] ^ slices[5][(low >> 16) & 0xff] ^ slices[4][low >> 24] ^
          slices[3][p[4]] ^ slices[2][p[5]] ^ slices[1][p[6]] ^ slices[0][p[7]];
    p += 8;
    n -= 8;
  }
  while (n--) crc = (crc >> 8) ^ slices[0][(crc ^ *p++) & 0xff];
  return crc;
}

uint32_t crc32c_update_portable(uint32_t crc, const void *data, size_t length) {
  pthread_once(&tables_once, make_tables);
  return ~update_table(~crc, data, length);
}

#if defined(__x86_64__)
#include <nmmintrin.h>
#define HARDWARE __attribute__((target("sse4.2")))
#define step8 _mm_crc32_u64
#define step1 _mm_crc32_u8
#define has_instruction() __builtin_cpu_supports("sse4.2")

#elif defined(__aarch64__) && !defined(__AARCH64EB__) && (defined(__linux__) || defined(__ARM_FEATURE_CRC32))
#define HARDWARE

// Compilers for Linux assume the first Arm processors, and then hide their functions for these instructions.
static inline uint64_t step8(uint64_t crc, uint64_t value) {
  __asm__(".arch_extension crc\n crc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(value));
  return crc;
}

static inline uint32_t step1(uint32_t crc, uint32_t byte) {
  __asm__(".arch_extension crc\n crc32cb %w0, %w0, %w1" : "+r"(crc) : "r"(byte));
  return crc;
}

#if defined(__ARM_FEATURE_CRC32)
#define has_instruction() 1
#else
#include <sys/auxv.h>
#define has_instruction() (getauxval(AT_HWCAP) & HWCAP_CRC32)
#endif
#endif

#if defined(HARDWARE)

static inline uint64_t load64(const uint8_t *p) {
  uint64_t value;
  memcpy(&value, p, 8);
  return value;
}

static inline uint32_t advance(uint32_t crc) {
  return advance_lane[0][crc & 0xff] ^ advance_lane[1][(crc >> 8) & 0xff] ^ advance_lane[2][(crc >> 16) & 0xff] ^
         advance_lane[3][crc >> 24];
}

HARDWARE static uint32_t update_hardware(uint32_t crc32, const uint8_t *p, size_t n) {
  uint64_t crc = crc32;
  while (n >= 3 * LANE) {
    uint64_t second = 0, third = 0;
    for (const uint8_t *end = p + LANE; p < end; p += 8) {
      crc = step8(crc, load64(p));
      second = step8(second, load64(p + LANE));
      third = step8(third, load64(p + 2 * LANE));
    }
    crc = advance((uint32_t)crc) ^ second;
    crc = advance((uint32_t)crc) ^ third;
    p += 2 * LANE;
    n -= 3 * LANE;
  }
  for (; n >= 8; p += 8, n -= 8) crc = step8(crc, load64(p));
  for (; n > 0; p++, n--) crc = step1((uint32_t)crc, *p);
  return (uint32_t)crc;
}

uint32_t crc32c_update(uint32_t crc, const void *data, size_t length) {
  if (!has_instruction()) return crc32c_update_portable(crc, data, length);
  // With the instruction, only long data needs the tables.
  if (length >= 3 * LANE) pthread_once(&tables_once, make_tables);
  return ~update_hardware(~crc, data, length);
}

#else

uint32_t crc32c_update(uint32_t crc, const void *data, size_t length) {
  return crc32c_update_portable(crc, data, length);
}

#endif
