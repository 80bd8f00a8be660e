#include "CProtobuf.h"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/wrappers.pb.h>
#include <string.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

using namespace google::protobuf;

// Debian and Ubuntu have 3.21. Homebrew's version has other names for a few things.
#if GOOGLE_PROTOBUF_VERSION < 4022000
#define ON_ERROR AddError
#define PRINTS_DEFAULTS always_print_primitive_fields
using Text = const std::string &;
static void silence_library() { SetLogHandler(nullptr); }
#else
#define ON_ERROR RecordError
#define PRINTS_DEFAULTS always_print_fields_with_no_presence
using Text = absl::string_view;
static void silence_library() {}
#endif

namespace {

struct FirstError : io::ErrorCollector, DescriptorPool::ErrorCollector {
  std::string text;

  void ON_ERROR(int line, io::ColumnNumber, Text message) override {
    if (text.empty()) text = "line " + std::to_string(line + 1) + ": " + std::string(message);
  }

  void ON_ERROR(Text, Text element, const Message *, ErrorLocation, Text message) override {
    if (text.empty()) text = std::string(element) + ": " + std::string(message);
  }
};

/// The fields of a message and of all messages in it.
struct FieldCounts {
  size_t known = 0;
  size_t unknown = 0;

  void add(const Message &message) {
    const Reflection *reflection = message.GetReflection();
    known += message.GetDescriptor()->field_count();
    unknown += reflection->GetUnknownFields(message).field_count();
    std::vector<const FieldDescriptor *> fields;
    reflection->ListFields(message, &fields);
    for (const FieldDescriptor *field : fields) {
      int count = field->is_repeated() ? reflection->FieldSize(message, field) : 0;
      known += count;
      if (!field->message_type()) continue;
      if (!field->is_repeated()) add(reflection->GetMessage(message, field));
      for (int index = 0; index < count; index++) add(reflection->GetRepeatedMessage(message, field, index));
    }
  }
};

/// The files google/protobuf/*.proto. The static library provides only those that the program refers to.
const DescriptorPool *well_known_types() {
  static const DescriptorPool *pool = [] {
    silence_library();
    (void)Any::descriptor();
    (void)Api::descriptor();
    (void)Duration::descriptor();
    (void)Empty::descriptor();
    (void)FieldMask::descriptor();
    (void)StringValue::descriptor();
    (void)Struct::descriptor();
    (void)Timestamp::descriptor();
    return DescriptorPool::generated_pool();
  }();
  return pool;
}

cprotobuf_result failure(const std::string &reason) { return {strdup(reason.c_str()), true, 0}; }

}  // namespace

struct cprotobuf_schema {
  std::map<std::string, FileDescriptorProto> unbuilt;
  DescriptorPool pool{well_known_types()};
  DynamicMessageFactory factory;
  const FileDescriptor *root = nullptr;

  const FileDescriptor *build(const std::string &name, FirstError &error) {
    if (const FileDescriptor *built = pool.FindFileByName(name)) return built;
    auto file = unbuilt.extract(name);
    if (!file) return nullptr;
    for (const std::string &import : file.mapped().dependency()) build(import, error);
    return pool.BuildFileCollectingErrors(file.mapped(), &error);
  }

  /// Never the entry of a map, which is no record's type.
  const Descriptor *type(const int32_t *indexes, size_t count, bool counts_map_entries) const {
    const Descriptor *found = nullptr;
    for (const int32_t *index = indexes; index < indexes + count; index++) {
      std::vector<const Descriptor *> types;
      for (int place = 0; place < (found ? found->nested_type_count() : root->message_type_count()); place++) {
        const Descriptor *type = found ? found->nested_type(place) : root->message_type(place);
        if (counts_map_entries || !type->options().map_entry()) types.push_back(type);
      }
      if (*index < 0 || size_t(*index) >= types.size() || types[*index]->options().map_entry()) return nullptr;
      found = types[*index];
    }
    return found;
  }
};

cprotobuf_schema *cprotobuf_new(void) {
  auto *schema = new cprotobuf_schema;
  // Registries leave out imports that only define options, such as confluent/meta.proto.
  schema->pool.AllowUnknownDependencies();
  return schema;
}

void cprotobuf_free(cprotobuf_schema *schema) { delete schema; }

char *cprotobuf_add(cprotobuf_schema *schema, const char *name, const uint8_t *bytes, size_t length,
                    bool is_serialized) {
  FileDescriptorProto file;
  if (is_serialized) {
    if (!file.ParseFromArray(bytes, int(length))) return strdup("it is not a serialized FileDescriptorProto");
  } else {
    FirstError error;
    io::ArrayInputStream input(bytes, int(length));
    io::Tokenizer tokenizer(&input, &error);
    compiler::Parser parser;
    parser.RecordErrorsTo(&error);
    if (!parser.Parse(&tokenizer, &file)) return strdup(error.text.c_str());
  }
  file.set_name(name);
  schema->unbuilt[name] = std::move(file);
  return nullptr;
}

char *cprotobuf_build(cprotobuf_schema *schema, const char *name) {
  FirstError error;
  schema->root = schema->build(name, error);
  schema->unbuilt.clear();
  return schema->root && error.text.empty() ? nullptr : strdup(error.text.c_str());
}

const void *cprotobuf_type(cprotobuf_schema *schema, const int32_t *indexes, size_t count, bool counts_map_entries) {
  return schema->type(indexes, count, counts_map_entries);
}

char *cprotobuf_name(const void *type) {
  return strdup(std::string(static_cast<const Descriptor *>(type)->full_name()).c_str());
}

cprotobuf_result cprotobuf_decode(cprotobuf_schema *schema, const void *message_type, const void *bytes, size_t length,
                                  size_t fields_max) {
  const auto *type = static_cast<const Descriptor *>(message_type);
  std::unique_ptr<Message> message(schema->factory.GetPrototype(type)->New());
  if (!message->ParseFromArray(bytes, int(length))) return failure("it is not a valid " + std::string(type->full_name()));
  FieldCounts counts;
  counts.add(*message);
  if (counts.known > fields_max) return failure("it has more than " + std::to_string(fields_max) + " fields");
  util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  options.PRINTS_DEFAULTS = true;
  std::string json;
  auto status = util::MessageToJsonString(*message, &json, options);
  if (!status.ok()) return failure(std::string(status.message()));
  return {strdup(json.c_str()), false, counts.unknown};
}
