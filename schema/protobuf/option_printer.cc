// See option_printer.h.
#include "schema/protobuf/option_printer.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <memory>

#include "base/text/utf8.h"
#include "schema/protobuf/raw_options.h"

namespace kronika::schema {
namespace {

// `index` is -1 for a field that is not repeated.
std::string PrintOptionValue(const pb::Message& options, const pb::FieldDescriptor& field,
                             int index) {
  std::string value;
  for (const bool keep_utf8 : {true, false}) {
    pb::TextFormat::Printer printer;
    printer.SetSingleLineMode(true);
    printer.SetHideUnknownFields(true);
    printer.SetUseUtf8StringEscaping(keep_utf8);
    printer.PrintFieldValueToString(options, &field, index, &value);
    if (IsUtf8(value)) break;
  }
  return field.message_type() ? fmt::format("{{ {}}}", value) : value;
}

}  // namespace

std::vector<std::string> PrintOptions(const pb::Message& options, const pb::DescriptorPool& pool,
                                      pb::MessageFactory& factory) {
  const std::string bytes = options.SerializePartialAsString();
  if (bytes.empty()) return {};
  // To the linked class, custom options are unknown fields. The pool's own type knows them.
  std::unique_ptr<pb::Message> resolved;
  const pb::Descriptor* type = pool.FindMessageTypeByName(options.GetDescriptor()->full_name());
  if (type != nullptr && type->file()->name().starts_with("google/protobuf/")) {
    resolved.reset(factory.GetPrototype(type)->New());
    if (!resolved->ParsePartialFromString(bytes)) resolved.reset();
  }
  const pb::Message& known = resolved ? *resolved : options;
  std::vector<const pb::FieldDescriptor*> fields;
  known.GetReflection()->ListFields(known, &fields);
  std::vector<std::string> printed;
  for (const pb::FieldDescriptor* field : fields) {
    const std::string name =
        field->is_extension() ? fmt::format("({})", field->full_name()) : field->name();
    const int count = field->is_repeated() ? known.GetReflection()->FieldSize(known, field) : 1;
    for (int i = 0; i < count; ++i)
      printed.push_back(name + " = " +
                        PrintOptionValue(known, *field, field->is_repeated() ? i : -1));
  }
  for (std::string& raw : RawOptionsOf(options)) printed.push_back(std::move(raw));
  return printed;
}

std::string QuoteProtoString(std::string_view bytes) {
  const bool is_text = IsUtf8(bytes);
  std::string out = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || byte == 0x7f || (byte > 0x7f && !is_text)) {
      out += fmt::format("\\{:03o}", byte);
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

}  // namespace kronika::schema
