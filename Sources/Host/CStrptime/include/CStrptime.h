#pragma once
#include <time.h>

/// `strptime`, which Swift's Glibc module hides. Returns the number of bytes that match the format, or -1.
long cstrptime(const char *_Nonnull text, const char *_Nonnull format, struct tm *_Nonnull parts);
