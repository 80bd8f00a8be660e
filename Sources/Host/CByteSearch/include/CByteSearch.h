// The C library's memmem, which Swift's Glibc module does not declare.
#pragma once
#include <stdbool.h>
#include <stddef.h>

bool contains_bytes(const void *_Nullable bytes, size_t length, const void *_Nullable pattern, size_t pattern_length);
