// See payload_checker.h.
#include "schema/protobuf/payload_checker.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/wire_format.h>

#include <algorithm>
#include <string>
#include <tuple>

#include "base/text/utf8.h"
#include "schema/protobuf/declarations.h"
#include "schema/protobuf/stand_in_names.h"
#include "schema/schema.h"

namespace kronika::schema {
namespace {

enum WireType : std::uint8_t {
  kWireVarint = 0,
  kWireFixed64 = 1,
  kWireLength = 2,
  kWireStartGroup = 3,
  kWireEndGroup = 4,
  kWireFixed32 = 5,
};

// For the estimate of a message's size.
constexpr std::size_t kBytesPerMessage = 64;
constexpr std::size_t kBytesPerDeclaredField = 24;
constexpr std::size_t kBytesPerValue = 32;

constexpr int kAnyTypeUrl = 1;
constexpr int kAnyValue = 2;

// The converter to JSON knows the well-known types by their names, and relies on their fields.
bool ImitatesWellKnownType(const pb::Descriptor& type) {
  if (!type.full_name().starts_with("google.protobuf.")) return false;
  const auto* real = pb::DescriptorPool::generated_pool()->FindMessageTypeByName(type.full_name());
  if (real == nullptr || real->file() == pb::FileDescriptorProto::descriptor()->file())
    return false;
  const auto shape = [](const pb::FieldDescriptor& field) {
    return std::tuple(field.number(), field.type(), field.is_repeated(), field.is_map(),
                      field.message_type() ? field.message_type()->full_name() : "");
  };
  if (real->field_count() != type.field_count()) return true;
  for (int i = 0; i < type.field_count(); ++i) {
    if (shape(*real->field(i)) != shape(*type.field(i))) return true;
  }
  return false;
}

}  // namespace

bool TakeVarint(std::string_view& bytes, std::uint64_t& value) {
  constexpr std::size_t kVarintBytesMax = 10;
  value = 0;
  for (std::size_t i = 0; i < bytes.size() && i < kVarintBytesMax; ++i) {
    const auto byte = static_cast<std::uint8_t>(bytes[i]);
    value |= std::uint64_t{byte & 0x7fU} << (7 * i);
    if (byte >= 0x80) continue;
    bytes.remove_prefix(i + 1);
    return true;
  }
  return false;
}

// One check. Its functions return false once `problem` is set, and add their fields to `path`.
class PayloadChecker::Walk {
 public:
  Walk(const PayloadChecker& checker, AnyValues any_values)
      : checker_(checker), any_values_(any_values) {}

  // Takes fields from `bytes` up to their end, or up to the end of the group with this number.
  bool TakeMessage(const Message& message, std::string_view& bytes, int group = 0) {
    if (++depth_ > kDepthMax) return Refuse(fmt::format("more than {} nested messages", kDepthMax));
    if (any_values_ == AnyValues::kMessages && !message.has_json_form)
      return Refuse("a MessageSet or a redefined well-known type has no JSON form");
    cost += kBytesPerMessage + kBytesPerDeclaredField * message.fields.size();
    std::vector<bool> seen(message.required_count);
    std::string_view any_parts[kAnyValue + 1];
    for (;;) {
      if (bytes.empty() && group == 0) break;
      std::uint64_t tag = 0;
      if (!TakeVarint(bytes, tag)) return Refuse("the data ends inside a message");
      const auto number = static_cast<int>(tag >> 3);
      const auto wire_type = static_cast<std::uint8_t>(tag & 7);
      if (number == 0 || tag > UINT32_MAX) return Refuse("a field number is invalid");
      if (wire_type == kWireEndGroup && number == group) break;
      const Field* field = Find(message, number);
      has_unknown_fields = has_unknown_fields || field == nullptr;
      std::string_view content;
      if (!TakeValue(field, {number, wire_type}, bytes, content)) return Within(field, number);
      if (field != nullptr && field->required >= 0) seen[field->required] = true;
      if (message.is_any && number <= kAnyValue) any_parts[number] = content;
    }
    for (std::size_t i = 0; i < seen.size(); ++i) {
      if (seen[i]) continue;
      Refuse("this required field is missing");
      return Within(&*std::ranges::find(message.fields, static_cast<int>(i), &Field::required), 0);
    }
    if (message.is_any && !CheckAny(any_parts[kAnyTypeUrl], any_parts[kAnyValue])) return false;
    --depth_;
    return true;
  }

  std::size_t cost = 0;
  bool has_unknown_fields = false;
  std::string problem;
  std::string path;

 private:
  struct Tag {
    int number;
    std::uint8_t wire_type;
  };

  const Field* Find(const Message& message, int number) const {
    const auto& fields = message.fields;
    const auto guess = static_cast<std::size_t>(number - 1);
    if (guess < fields.size() && fields[guess].number == number) return &fields[guess];
    const auto found = std::ranges::lower_bound(fields, number, {}, &Field::number);
    if (found != fields.end() && found->number == number) return &*found;
    if (message.extendable_name.empty()) return nullptr;
    return checker_.FindExtension(message.extendable_name, number);
  }

  // `field` is null for an unknown one. `content` gets the bytes of a value that has a length.
  bool TakeValue(const Field* field, Tag tag, std::string_view& bytes, std::string_view& content) {
    const bool packed = field != nullptr && field->packable && tag.wire_type == kWireLength;
    if (field != nullptr && tag.wire_type != field->wire_type && !packed) {
      return Refuse(fmt::format("the wire type is {}, but a {} has the wire type {}", tag.wire_type,
                                field->descriptor->type_name(), field->wire_type));
    }
    if (any_values_ == AnyValues::kMessages && field != nullptr &&
        (field->wire_type == kWireStartGroup || field->descriptor->is_extension()))
      return Refuse("a group or an extension has no JSON form");
    cost += kBytesPerValue + (field != nullptr ? field->name_bytes : 0);
    if (tag.wire_type == kWireStartGroup)
      return TakeMessage(field ? *field->message : unknown_, bytes, tag.number);
    if (tag.wire_type != kWireLength) return TakeNumber(field, tag.wire_type, bytes);
    std::uint64_t length = 0;
    if (!TakeVarint(bytes, length) || length > bytes.size())
      return Refuse("the value is longer than the remaining data");
    std::string_view rest = content = bytes.substr(0, length);
    bytes.remove_prefix(length);
    if (field != nullptr && field->message != nullptr) return TakeMessage(*field->message, rest);
    cost += length;
    while (packed && !rest.empty()) {
      if (!TakeNumber(field, field->wire_type, rest)) return false;
    }
    return field == nullptr || !field->utf8 || IsUtf8(rest) || Refuse("the string is not UTF-8");
  }

  bool TakeNumber(const Field* field, std::uint8_t wire_type, std::string_view& bytes) {
    cost += sizeof(std::uint64_t);
    if (wire_type == kWireVarint) {
      std::uint64_t value = 0;
      if (!TakeVarint(bytes, value)) return Refuse("a varint is cut off or too long");
      if (any_values_ == AnyValues::kMessages) cost += EnumNameBytes(field, value);
      return true;
    }
    if (wire_type != kWireFixed32 && wire_type != kWireFixed64)
      return Refuse(fmt::format("the wire type {} is invalid here", wire_type));
    const std::size_t size = wire_type == kWireFixed32 ? 4 : 8;
    if (bytes.size() < size) return Refuse("the data ends inside a number");
    bytes.remove_prefix(size);
    return true;
  }

  static std::size_t EnumNameBytes(const Field* field, std::uint64_t number) {
    const pb::EnumDescriptor* type = field ? field->descriptor->enum_type() : nullptr;
    const auto* value = type ? type->FindValueByNumber(static_cast<int>(number)) : nullptr;
    return value ? value->name().size() : 0;
  }

  bool CheckAny(std::string_view type_url, std::string_view value) {
    if (any_values_ == AnyValues::kBytes || (type_url.empty() && value.empty())) return true;
    const std::string_view name = type_url.substr(type_url.rfind('/') + 1);
    if (const Message* message = checker_.FindMessage(StandInForName(name)))
      return TakeMessage(*message, value);
    return Refuse(ToUtf8(fmt::format(
        "the Any holds a {:.200}, which the schema neither declares nor imports", name)));
  }

  bool Refuse(std::string text) {
    problem = std::move(text);
    return false;
  }

  bool Within(const Field* field, int number) {
    constexpr std::size_t kPathBytesMax = 500;
    if (path.size() > kPathBytesMax) return false;
    path = fmt::format(".{}{}", field ? field->descriptor->name() : std::to_string(number), path);
    return false;
  }

  const PayloadChecker& checker_;
  const AnyValues any_values_;
  const Message unknown_ = {};
  std::size_t depth_ = 0;
};

PayloadChecker::PayloadChecker(const std::vector<const pb::FileDescriptor*>& files,
                               const PayloadChecker* below)
    : below_(below) {
  // A file follows its imports, so the types of its fields are known by then.
  for (const pb::FileDescriptor* file : files) {
    const std::vector<const pb::Descriptor*> types = MessagesOf(*file);
    for (const pb::Descriptor* type : types) messages_.try_emplace(type->full_name());
    for (const pb::Descriptor* type : types) AddFields(*type);
    for (const pb::FieldDescriptor* field : FieldsOf(*file)) {
      if (!field->is_extension()) continue;
      const std::string_view extended = field->containing_type()->full_name();
      extensions_.try_emplace({extended, field->number()}, FieldFor(*field));
    }
  }
}

void PayloadChecker::AddFields(const pb::Descriptor& type) {
  Message& message = messages_.at(type.full_name());
  message.is_any = type.full_name() == "google.protobuf.Any";
  message.has_json_form = !type.options().message_set_wire_format() && !ImitatesWellKnownType(type);
  if (type.extension_range_count() > 0) message.extendable_name = type.full_name();
  for (int i = 0; i < type.field_count(); ++i) message.fields.push_back(FieldFor(*type.field(i)));
  std::ranges::sort(message.fields, {}, &Field::number);
  for (Field& field : message.fields) {
    if (field.descriptor->is_required()) field.required = message.required_count++;
  }
}

PayloadChecker::Field PayloadChecker::FieldFor(const pb::FieldDescriptor& field) const {
  const pb::Descriptor* nested = field.message_type();
  return {
      .number = field.number(),
      .wire_type =
          static_cast<std::uint8_t>(pb::internal::WireFormat::WireTypeForFieldType(field.type())),
      .packable = field.is_packable(),
      .utf8 = field.type() == pb::FieldDescriptor::TYPE_STRING &&
              field.file()->syntax() == pb::FileDescriptor::SYNTAX_PROTO3,
      .name_bytes = static_cast<std::uint16_t>(field.name().size()),
      .message = nested ? FindMessage(nested->full_name()) : nullptr,
      .descriptor = &field,
  };
}

const PayloadChecker::Message* PayloadChecker::FindMessage(std::string_view name) const {
  if (const auto found = messages_.find(name); found != messages_.end()) return &found->second;
  return below_ ? below_->FindMessage(name) : nullptr;
}

const PayloadChecker::Field* PayloadChecker::FindExtension(std::string_view message,
                                                           int number) const {
  const auto found = extensions_.find({message, number});
  if (found != extensions_.end()) return &found->second;
  return below_ ? below_->FindExtension(message, number) : nullptr;
}

PayloadChecker::ForType::ForType(const PayloadChecker& checker, const pb::Descriptor& type)
    : checker_(&checker), message_(checker.FindMessage(type.full_name())) {}

bool PayloadChecker::ForType::Accepts(std::string_view bytes) const {
  return Walk(*checker_, AnyValues::kBytes).TakeMessage(*message_, bytes);
}

PayloadChecker::Fit PayloadChecker::FitOf(const pb::Descriptor& type,
                                          std::string_view bytes) const {
  Walk walk(*this, AnyValues::kBytes);
  if (!walk.TakeMessage(*FindMessage(type.full_name()), bytes)) return Fit::kInvalid;
  return walk.has_unknown_fields ? Fit::kWithUnknownFields : Fit::kExact;
}

Result<std::size_t> PayloadChecker::Check(const pb::Descriptor& type, std::string_view bytes,
                                          AnyValues any_values) const {
  Walk walk(*this, any_values);
  if (walk.TakeMessage(*FindMessage(type.full_name()), bytes)) return walk.cost;
  return Fail(ErrorCode::kInvalidArgument,
              RealNames(fmt::format("{}{}: {}", type.full_name(), walk.path, walk.problem)));
}

}  // namespace kronika::schema
