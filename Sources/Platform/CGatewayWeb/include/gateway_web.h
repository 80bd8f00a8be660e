#pragma once
#include <stddef.h>

/// A file of the platform's page, inside the binary.
struct gateway_web_file {
  const char *path;
  const char *content_type;
  const unsigned char *bytes;
  size_t size;
};

/// The API's description for tools (OpenAPI).
struct gateway_web_file gateway_openapi(void);

size_t gateway_web_file_count(void);

/// `index` is below the count.
struct gateway_web_file gateway_web_file(size_t index);
