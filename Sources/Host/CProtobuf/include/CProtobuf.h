// What the project needs of libprotobuf, which has no interface for C. Any thread may decode with a built schema.
// The caller frees all returned texts.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cprotobuf_schema cprotobuf_schema;

cprotobuf_schema *_Nonnull cprotobuf_new(void);
void cprotobuf_free(cprotobuf_schema *_Nonnull schema);

/// Adds the source of a .proto file, or a serialized FileDescriptorProto. Returns NULL, or why it is invalid.
char *_Nullable cprotobuf_add(cprotobuf_schema *_Nonnull schema, const char *_Nonnull name,
                              const uint8_t *_Nullable bytes, size_t length, bool is_serialized);

/// Builds the file with this name and its imports. Returns NULL, or why they are invalid.
char *_Nullable cprotobuf_build(cprotobuf_schema *_Nonnull schema, const char *_Nonnull name);

typedef struct {
  /// JSON, or an error.
  char *_Nonnull text;
  bool is_error;
  /// The number of fields that the message has and the schema lacks. They are not in the JSON.
  size_t unknown_fields;
} cprotobuf_result;

/// The message type that `indexes` select in the built file: one of its messages, then nested ones. NULL if there is
/// none. It lives as long as the schema.
const void *_Nullable cprotobuf_type(cprotobuf_schema *_Nonnull schema, const int32_t *_Nullable indexes, size_t count,
                                     bool counts_map_entries);

/// The full name of a message type. The caller frees it.
char *_Nonnull cprotobuf_name(const void *_Nonnull type);

/// Decodes a message of this type.
cprotobuf_result cprotobuf_decode(cprotobuf_schema *_Nonnull schema, const void *_Nonnull message_type,
                                  const void *_Nullable bytes, size_t length, size_t fields_max);

#ifdef __cplusplus
}
#endif
