// See protobuf_schema.h.
#include "cmd/schema/protobuf/protobuf_schema.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <map>

#include "base/buffer.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "cmd/schema/json_document.h"
#include "cmd/schema/json_writer.h"
#include "cmd/schema/protobuf/file_comparison.h"
#include "cmd/schema/protobuf/file_pool.h"
#include "cmd/schema/protobuf/file_printer.h"
#include "cmd/schema/protobuf/file_reader.h"
#include "cmd/schema/protobuf/payload_checker.h"

namespace kronika::schema {
namespace {

// Of a message that is converted to or from JSON, in memory.
constexpr std::size_t kConvertedBytesMax = std::size_t{64} << 20;
constexpr const char* kTypeUrlPrefix = "type.googleapis.com";

std::unexpected<Error> InvalidPayload(std::string_view text) {
  return Fail(ErrorCode::kInvalidArgument, ToUtf8(text.substr(0, 1000)));
}

// Takes a zigzag varint that is not negative.
std::optional<int> TakeIndex(std::string_view& payload) {
  std::uint64_t value = 0;
  if (!TakeVarint(payload, value) || value % 2 != 0 || value > INT32_MAX) return std::nullopt;
  return static_cast<int>(value / 2);
}

const pb::Descriptor* NestedMessage(const pb::Descriptor& parent, int index) {
  if (index >= parent.nested_type_count()) return nullptr;
  if (!parent.nested_type(index)->options().map_entry()) return parent.nested_type(index);
  // No record is a map's entry. Serializers that work from the text do not count those.
  for (int i = 0; i < parent.nested_type_count(); ++i) {
    if (!parent.nested_type(i)->options().map_entry() && index-- == 0) return parent.nested_type(i);
  }
  return nullptr;
}

void AppendIndexes(pb::io::CodedOutputStream& out, const pb::Descriptor& type) {
  std::vector<int> indexes;
  for (const auto* level = &type; level != nullptr; level = level->containing_type())
    indexes.insert(indexes.begin(), level->index());
  if (indexes == std::vector{0}) indexes.clear();
  out.WriteVarint64(2 * indexes.size());
  for (const int index : indexes) out.WriteVarint32(2 * index);
}

class ProtobufSchema final : public Schema {
 public:
  explicit ProtobufSchema(FilePool pool)
      : pool_(std::move(pool)),
        checker_(pool_),
        canonical_text_(PrintProtoFile(pool_.file(), DeclarationOrder::kAsWritten)) {}

  const FilePool& pool() const { return pool_; }

  Format format() const override { return Format::kProtobuf; }
  const std::string& canonical_text() const override { return canonical_text_; }

  std::size_t LoadedBytes() const override { return canonical_text_.size() + pool_.bytes(); }

  std::string NormalizedText() const override {
    const pb::LogSilencer silencer;
    return PrintProtoFile(pool_.file(), DeclarationOrder::kSorted);
  }

  std::optional<std::string> SerializedText() const override {
    const pb::LogSilencer silencer;
    pb::FileDescriptorProto file;
    pool_.file().CopyTo(&file);
    pool_.file().CopyJsonNameTo(&file);
    return ToBase64(file.SerializePartialAsString());
  }

  Result<std::vector<Incompatibility>> CheckReads(const Schema& writer, Policy) const override {
    return CompareProtoFiles({.reader = pool_.file(),
                              .writer = static_cast<const ProtobufSchema&>(writer).pool_.file()});
  }

  Result<std::string> RecordName(std::span<const std::byte> payload) const override {
    std::string_view bytes = AsText(payload);
    KRONIKA_ASSIGN(const pb::Descriptor* type, TakeMessageType(bytes));
    return type->full_name();
  }

  Status Validate(std::span<const std::byte> payload) const override {
    std::string_view bytes = AsText(payload);
    KRONIKA_ASSIGN(const pb::Descriptor* type, TakeMessageType(bytes));
    KRONIKA_TRY(checker_.Check(*type, bytes, PayloadChecker::AnyValues::kBytes));
    return {};
  }

  Result<std::string> PayloadToJson(std::span<const std::byte> payload) const override {
    const pb::LogSilencer silencer;
    std::string_view bytes = AsText(payload);
    KRONIKA_ASSIGN(const pb::Descriptor* type, TakeMessageType(bytes));
    pb::DynamicMessageFactory factory;
    KRONIKA_ASSIGN(const auto message, Decode(*type, bytes, factory));
    message->DiscardUnknownFields();  // the converter would take a group's fields for its parent's
    // Serializing merges repeated occurrences of a field, which the converter would print twice.
    pb::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string json;
    const auto status = pb::util::BinaryToJsonString(NewResolver().get(), TypeUrl(*type),
                                                     Encode(*message), &json, options);
    if (!status.ok()) return ConversionError(*type, status);
    if (Status valid = CheckJson(json, {.bytes_max = json.size(), .depth_max = 3 * kDepthMax});
        !valid)
      return InvalidPayload(
          fmt::format("{} has no JSON form: {}", type->full_name(), valid.error().text));
    return json;
  }

  Result<std::string> JsonToPayload(std::string_view json, std::string_view name) const override {
    const pb::LogSilencer silencer;
    KRONIKA_ASSIGN(const pb::Descriptor* type, FindMessageType(name));
    // The converter accepts more than JSON, and its syntax errors name no place.
    KRONIKA_ASSIGN(const Json document, ParseJson(json, {.bytes_max = kConvertedBytesMax / 4}));
    std::string bytes;
    const auto status = pb::util::JsonToBinaryString(NewResolver().get(), TypeUrl(*type),
                                                     CompactJson(document), &bytes);
    if (!status.ok()) return ConversionError(*type, status);
    // Equal keys must get equal bytes, whatever the order of their members.
    pb::DynamicMessageFactory factory;
    KRONIKA_ASSIGN(const auto message, Decode(*type, bytes, factory));
    return Encode(*message, type);
  }

 private:
  Result<const pb::Descriptor*> TakeMessageType(std::string_view& payload) const {
    const pb::FileDescriptor& file = pool_.file();
    const auto count = TakeIndex(payload);
    const pb::Descriptor* type = nullptr;
    for (int level = 0; level < std::max(count.value_or(1), 1); ++level) {
      const auto index = count.value_or(0) == 0 ? count : TakeIndex(payload);
      if (!index) return InvalidPayload("the payload does not begin with Protobuf message indexes");
      const pb::Descriptor* parent = type;
      if (parent != nullptr) {
        type = NestedMessage(*parent, *index);
      } else if (*index < file.message_type_count()) {
        type = file.message_type(*index);
      }
      if (type != nullptr) continue;
      return InvalidPayload(fmt::format("{} has no message with the index {}",
                                        parent ? parent->full_name() : "the schema", *index));
    }
    return type;
  }

  // `name` may lack the package.
  Result<const pb::Descriptor*> FindMessageType(std::string_view name) const {
    const pb::FileDescriptor& file = pool_.file();
    if (file.message_type_count() == 0) return InvalidPayload("the schema declares no message");
    if (name.empty()) return file.message_type(0);
    for (const auto& full_name : {std::string(name), fmt::format("{}.{}", file.package(), name)}) {
      const pb::Descriptor* type = file.pool()->FindMessageTypeByName(full_name);
      if (type != nullptr && type->file() == &file && !type->options().map_entry()) return type;
    }
    return InvalidPayload(fmt::format("the schema has no message {}; its first message is {}", name,
                                      file.message_type(0)->full_name()));
  }

  Result<std::unique_ptr<pb::Message>> Decode(const pb::Descriptor& type, std::string_view bytes,
                                              pb::MessageFactory& factory) const {
    KRONIKA_ASSIGN(const auto cost,
                   checker_.Check(type, bytes, PayloadChecker::AnyValues::kMessages));
    if (cost > kConvertedBytesMax) {
      return InvalidPayload(fmt::format("this {} would take more than {} MiB of memory to convert",
                                        type.full_name(), kConvertedBytesMax >> 20));
    }
    std::unique_ptr<pb::Message> message(factory.GetPrototype(&type)->New());
    if (message->ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())))
      return message;
    return InvalidPayload(fmt::format("the payload is no valid {}", type.full_name()));
  }

  // With a type, the message follows that type's indexes.
  static std::string Encode(const pb::Message& message, const pb::Descriptor* type = nullptr) {
    std::string bytes;
    {
      pb::io::StringOutputStream stream(&bytes);
      pb::io::CodedOutputStream out(&stream);
      out.SetSerializationDeterministic(true);
      if (type != nullptr) AppendIndexes(out, *type);
      message.SerializePartialToCodedStream(&out);
    }
    return bytes;
  }

  std::unique_ptr<pb::util::TypeResolver> NewResolver() const {
    return std::unique_ptr<pb::util::TypeResolver>(
        pb::util::NewTypeResolverForDescriptorPool(kTypeUrlPrefix, pool_.file().pool()));
  }

  static std::string TypeUrl(const pb::Descriptor& type) {
    return fmt::format("{}/{}", kTypeUrlPrefix, type.full_name());
  }

  static std::unexpected<Error> ConversionError(const pb::Descriptor& type,
                                                const pb::util::Status& status) {
    return InvalidPayload(fmt::format("{}: {}", type.full_name(), status.message().ToString()));
  }

  const FilePool pool_;
  const PayloadChecker checker_;
  const std::string canonical_text_;
};

// A reference's own imports are visible too, unless a direct reference has the same name.
std::map<std::string_view, const pb::FileDescriptor*> ReferencedFiles(const Source& source) {
  std::map<std::string_view, const pb::FileDescriptor*> files;
  for (const Reference& reference : source.references) {
    const FilePool& pool = static_cast<const ProtobufSchema&>(*reference.schema).pool();
    files.insert_or_assign(reference.name, &pool.file());
    for (const pb::FileDescriptor* import : pool.files()) {
      if (import != &pool.file()) files.emplace(import->name(), import);
    }
  }
  return files;
}

}  // namespace

Result<std::shared_ptr<const Schema>> ParseProtobuf(const Source& source) {
  const pb::LogSilencer silencer;  // the library would write its warnings to standard error
  const auto files = ReferencedFiles(source);
  const auto build = [&](std::string_view text) -> Result<std::shared_ptr<const Schema>> {
    const auto imports = [&](const std::string& path) {
      const auto found = files.find(path);
      return found == files.end() ? nullptr : found->second;
    };
    KRONIKA_ASSIGN(auto file, ReadProtoFile(text));
    KRONIKA_ASSIGN(auto pool, FilePool::Build(std::move(file), imports, source.origin));
    return std::make_shared<const ProtobufSchema>(std::move(pool));
  };
  KRONIKA_ASSIGN(const auto schema, build(source.text));
  if (source.origin == Origin::kStored) return schema;
  // A registry stores the canonical text, so that is the schema: it must parse, and fit.
  const std::string& text = schema->canonical_text();
  if (text.size() > kSchemaBytesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("with full type names the schema has {} bytes; the limit is {}",
                            text.size(), kSchemaBytesMax));
  }
  auto stored = build(text);
  if (!stored) stored.error().text = "the schema has no valid text form: " + stored.error().text;
  return stored;
}

}  // namespace kronika::schema
