// See json_mapping.h.
#include "schema/protobuf/json_mapping.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <set>

#include "base/text/utf8.h"
#include "schema/json_document.h"
#include "schema/json_writer.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

// Of a message that is converted to or from JSON, in memory.
constexpr std::size_t kConvertedBytesMax = std::size_t{64} << 20;
constexpr const char* kTypeUrlPrefix = "type.googleapis.com";

std::unexpected<Error> NotConverted(const std::string& text) {
  return Fail(ErrorCode::kInvalidArgument, ToUtf8(RealNames(text).substr(0, 1000)));
}

// Describes the pool's types to the converter, by their real names.
class RealNameResolver final : public pb::util::TypeResolver {
 public:
  explicit RealNameResolver(const FilePool& pool)
      : resolver_(pb::util::NewTypeResolverForDescriptorPool(kTypeUrlPrefix, pool.file().pool())) {}

  pb::util::Status ResolveMessageType(const std::string& url, pb::Type* type) override {
    const std::size_t name_at = url.rfind('/') + 1;
    const auto status = resolver_->ResolveMessageType(
        url.substr(0, name_at) + StandInForName(url.substr(name_at)), type);
    std::set<std::string_view> names;
    for (pb::Field& field : *type->mutable_fields()) {
      field.set_name(RealNames(field.name()));
      names.insert(field.name());
    }
    // The converter tries JSON names first, so `user_name` would take the value of `userName`.
    for (pb::Field& field : *type->mutable_fields()) {
      if (names.contains(field.json_name())) field.set_json_name(field.name());
    }
    return status;
  }

  pb::util::Status ResolveEnumType(const std::string& url, pb::Enum* type) override {
    return resolver_->ResolveEnumType(url, type);
  }

 private:
  const std::unique_ptr<pb::util::TypeResolver> resolver_;
};

std::string TypeUrl(const pb::Descriptor& type) {
  return fmt::format("{}/{}", kTypeUrlPrefix, type.full_name());
}

Result<std::unique_ptr<pb::Message>> DecodeMessage(const FilePool& pool, const pb::Descriptor& type,
                                                   std::string_view bytes,
                                                   pb::MessageFactory& factory) {
  KRONIKA_ASSIGN(const auto cost,
                 pool.checker().Check(type, bytes, PayloadChecker::AnyValues::kMessages));
  if (cost > kConvertedBytesMax) {
    return NotConverted(fmt::format("this {} would take more than {} MiB of memory to convert",
                                    type.full_name(), kConvertedBytesMax >> 20));
  }
  std::unique_ptr<pb::Message> message(factory.GetPrototype(&type)->New());
  if (!message->ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return NotConverted(fmt::format("the payload is no valid {}", type.full_name()));
  return message;
}

std::string DeterministicBytes(const pb::Message& message) {
  std::string bytes;
  {
    pb::io::StringOutputStream stream(&bytes);
    pb::io::CodedOutputStream out(&stream);
    out.SetSerializationDeterministic(true);
    message.SerializePartialToCodedStream(&out);
  }
  return bytes;
}

}  // namespace

Result<std::string> MessageToJson(const FilePool& pool, const pb::Descriptor& type,
                                  std::string_view bytes) {
  const pb::LogSilencer silencer;
  pb::DynamicMessageFactory factory(pool.file().pool());
  KRONIKA_ASSIGN(const auto message, DecodeMessage(pool, type, bytes, factory));
  message->DiscardUnknownFields();  // the converter would take a group's fields for its parent's
  // Serializing merges repeated occurrences of a field, which the converter would print twice.
  pb::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  RealNameResolver resolver(pool);
  std::string json;
  const auto status = pb::util::BinaryToJsonString(&resolver, TypeUrl(type),
                                                   DeterministicBytes(*message), &json, options);
  if (!status.ok()) return NotConverted(type.full_name() + ": " + status.message().ToString());
  const Status valid = CheckJson(json, {.bytes_max = json.size(), .depth_max = 3 * kDepthMax});
  if (!valid) return NotConverted(type.full_name() + " has no JSON form: " + valid.error().text);
  return json;
}

Result<std::string> JsonToMessage(const FilePool& pool, const pb::Descriptor& type,
                                  std::string_view json) {
  const pb::LogSilencer silencer;
  // The converter accepts more than JSON, and its syntax errors name no place.
  KRONIKA_ASSIGN(const Json document, ParseJson(json, {.bytes_max = kConvertedBytesMax / 4}));
  RealNameResolver resolver(pool);
  std::string bytes;
  const auto status =
      pb::util::JsonToBinaryString(&resolver, TypeUrl(type), CompactJson(document), &bytes);
  if (!status.ok()) return NotConverted(type.full_name() + ": " + status.message().ToString());
  // Equal keys must get equal bytes, whatever the order of their members.
  pb::DynamicMessageFactory factory(pool.file().pool());
  KRONIKA_ASSIGN(const auto message, DecodeMessage(pool, type, bytes, factory));
  return DeterministicBytes(*message);
}

}  // namespace kronika::schema
