#define _GNU_SOURCE
#include "CStrptime.h"

long cstrptime(const char *text, const char *format, struct tm *parts) {
  const char *end = strptime(text, format, parts);
  return end ? end - text : -1;
}
