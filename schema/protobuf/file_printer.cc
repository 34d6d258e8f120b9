// See file_printer.h.
#include "schema/protobuf/file_printer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <climits>
#include <functional>
#include <map>
#include <tuple>
#include <vector>

#include "schema/protobuf/file_repairs.h"
#include "schema/protobuf/option_printer.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

using Fields = std::vector<const pb::FieldDescriptor*>;

// Lists the children that a descriptor gives by a count and an index.
template <class Parent, class Child>
std::vector<const Child*> ListOf(const Parent& parent, int count,
                                 const Child* (Parent::*at)(int) const) {
  std::vector<const Child*> children(count);
  for (int i = 0; i < count; ++i) children[i] = (parent.*at)(i);
  return children;
}

bool IsGroup(const pb::FieldDescriptor& field) {
  return field.type() == pb::FieldDescriptor::TYPE_GROUP;
}

// The messages of a file or of a message. A map or a group declares its type where the field is
// printed, so the others are printed in between as their indexes come up.
class MessageQueue {
 public:
  MessageQueue(std::vector<const pb::Descriptor*> messages, const Fields& fields,
               const Fields& extensions, MapEntries entries)
      : messages_(std::move(messages)), messages_first_(entries == MapEntries::kLast) {
    for (const Fields* list : {&fields, &extensions}) {
      for (const pb::FieldDescriptor* field : *list) {
        if (!field->is_map() && !IsGroup(*field)) continue;
        const std::size_t index = field->message_type()->index();
        if (index < messages_.size() && messages_[index] == field->message_type())
          messages_[index] = nullptr;
      }
    }
    if (entries != MapEntries::kPlaceholders) return;
    const bool has_room = std::ranges::none_of(fields, PreventsPlaceholders) &&
                          std::ranges::none_of(extensions, PreventsPlaceholders);
    has_placeholders_ = KeepPlacesOfEntries(fields) && has_room;
    messages_first_ = has_placeholders_;
  }

  // Whether the field is printed as `map<...>`, and not with an entry that is spelled out.
  bool ImpliesEntry(const pb::FieldDescriptor& field) const {
    if (!field.is_map() || has_placeholders_) return field.is_map();
    const std::size_t index = field.message_type()->index();
    return index >= messages_.size() || messages_[index] != field.message_type();
  }

  bool has_placeholders() const { return has_placeholders_; }

  // Returns the messages that precede the next map or group.
  std::vector<const pb::Descriptor*> TakeBeforeField() {
    if (messages_first_) return TakeRest();
    std::vector<const pb::Descriptor*> due;
    while (next_ < messages_.size() && messages_[next_] != nullptr)
      due.push_back(messages_[next_++]);
    ++next_;
    return due;
  }

  std::vector<const pb::Descriptor*> TakeRest() {
    std::vector<const pb::Descriptor*> due;
    for (; next_ < messages_.size(); ++next_) {
      if (messages_[next_] != nullptr) due.push_back(messages_[next_]);
    }
    return due;
  }

 private:
  // A group cannot move behind the messages, and a placeholder needs its name.
  static bool PreventsPlaceholders(const pb::FieldDescriptor* field) {
    if (!field->is_map()) return IsGroup(*field);
    const std::string name = PlaceholderName(field->message_type()->full_name());
    return field->file()->pool()->FindFileContainingSymbol(name) != nullptr;
  }

  // Queues the entries that precede a message. Returns whether there is any.
  bool KeepPlacesOfEntries(const Fields& fields) {
    std::size_t end = messages_.size();  // behind the last message
    while (end > 0 && messages_[end - 1] == nullptr) --end;
    bool found = false;
    for (const pb::FieldDescriptor* field : fields) {
      const pb::Descriptor* entry = field->is_map() ? field->message_type() : nullptr;
      if (entry == nullptr || static_cast<std::size_t>(entry->index()) >= end) continue;
      messages_[entry->index()] = entry;
      found = true;
    }
    return found;
  }

  std::vector<const pb::Descriptor*> messages_;  // null where a field declares the type
  bool messages_first_;
  bool has_placeholders_ = false;
  std::size_t next_ = 0;
};

std::string TypeText(const pb::FieldDescriptor& field) {
  if (field.message_type() != nullptr) return "." + field.message_type()->full_name();
  if (field.enum_type() != nullptr) return "." + field.enum_type()->full_name();
  return field.type_name();
}

std::string MapText(const pb::Descriptor& entry) {
  return fmt::format("map<{}, {}>", TypeText(*entry.map_key()), TypeText(*entry.map_value()));
}

std::string_view LabelText(const pb::FieldDescriptor& field) {
  if (field.real_containing_oneof() != nullptr) return "";
  if (field.is_repeated()) return "repeated ";
  if (field.is_required()) return "required ";
  return field.has_optional_keyword() ? "optional " : "";
}

std::string DefaultText(const pb::FieldDescriptor& field) {
  if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
    return QuoteProtoString(field.default_value_string());
  pb::FieldDescriptorProto declaration;
  field.CopyTo(&declaration);
  return declaration.default_value();
}

bool IsDroppedByConfluent(const std::string& option) {
  const std::string_view name = std::string_view(option).substr(0, option.find(' '));
  if (name.starts_with('(')) return !name.starts_with("(confluent.");
  return name == "lazy" || name == "unverified_lazy" || name == "weak" ||
         name == "message_set_wire_format" || name == "php_generic_services";
}

std::string InBrackets(const std::vector<std::string>& options) {
  return options.empty() ? "" : fmt::format(" [{}]", fmt::join(options, ", "));
}

// Both ends are included.
std::string RangeText(int first, int last, int max) {
  if (first == last) return std::to_string(first);
  return fmt::format("{} to {}", first, last == max ? "max" : std::to_string(last));
}

class FilePrinter {
 public:
  FilePrinter(const pb::FileDescriptor& file, PrintStyle style)
      : file_(file), style_(style), factory_(file.pool()) {}

  std::string Print() {
    using File = pb::FileDescriptor;
    Line(fmt::format("syntax = \"{}\";", File::SyntaxName(file_.syntax())));
    if (!file_.package().empty()) Line(fmt::format("package {};", file_.package()));
    Separate();
    PrintImports();
    Separate();
    PrintOptionLines(file_.options());
    const Fields extensions = ListOf(file_, file_.extension_count(), &File::extension);
    MessageQueue messages(ListOf(file_, file_.message_type_count(), &File::message_type), {},
                          extensions, style_.entries);
    if (std::ranges::none_of(extensions, [](const auto* field) { return IsGroup(*field); }))
      PrintMessages(messages.TakeRest(), messages);
    PrintExtensions(extensions, messages);
    PrintMessages(messages.TakeRest(), messages);
    for (const auto* type : ByName(ListOf(file_, file_.enum_type_count(), &File::enum_type)))
      PrintEnum(*type);
    for (const auto* service : ByName(ListOf(file_, file_.service_count(), &File::service)))
      PrintService(*service);
    while (out_.ends_with("\n\n")) out_.pop_back();
    return std::move(out_);
  }

 private:
  void Line(std::string_view text) { out_.append(2 * depth_, ' ').append(text) += '\n'; }
  void Separate() {
    if (!out_.ends_with("\n\n") && !out_.ends_with("{\n")) out_ += '\n';
  }
  void Open(std::string_view head) {
    if (depth_ == 0) Separate();
    Line(fmt::format("{} {{", head));
    ++depth_;
  }
  void Close() {
    --depth_;
    Line("}");
  }

  template <class T, class Key>
  std::vector<T> Ordered(std::vector<T> items, Key key) const {
    if (style_.order >= DeclarationOrder::kSorted) std::ranges::stable_sort(items, {}, key);
    return items;
  }
  template <class T, class Key>
  std::vector<T> Grouped(std::vector<T> items, Key key) const {
    if (style_.order == DeclarationOrder::kGrouped) std::ranges::stable_sort(items, {}, key);
    return items;
  }
  Fields InOrder(const Fields& fields) const {
    const auto kind = [](const pb::FieldDescriptor* field) {
      return field->real_containing_oneof() != nullptr ? (IsGroup(*field) ? 2 : 1)
                                                       : (IsGroup(*field) ? 3 : 0);
    };
    return Ordered(Grouped(fields, kind), &pb::FieldDescriptor::number);
  }
  template <class T>
  std::vector<const T*> ByName(const std::vector<const T*>& items) const {
    return Ordered(items, &T::name);
  }

  std::vector<std::string> Options(const pb::Message& options) {
    std::vector<std::string> printed = PrintOptions(options, *file_.pool(), factory_);
    if (style_.options != PrintedOptions::kAll) std::erase_if(printed, IsDroppedByConfluent);
    return printed;
  }
  void PrintOptionLines(const pb::Message& options) {
    for (const std::string& option : Options(options)) Line(fmt::format("option {};", option));
  }

  void PrintImports() {
    using File = pb::FileDescriptor;
    std::map<std::string_view, std::string_view> kinds;
    for (int i = 0; i < file_.weak_dependency_count(); ++i)
      kinds[file_.weak_dependency(i)->name()] = "weak ";
    for (int i = 0; i < file_.public_dependency_count(); ++i)
      kinds[file_.public_dependency(i)->name()] = "public ";
    const auto imports = Grouped(ListOf(file_, file_.dependency_count(), &File::dependency),
                                 [&](const File* import) { return kinds[import->name()]; });
    for (const File* import : ByName(imports))
      Line(fmt::format("import {}{};", kinds[import->name()], QuoteProtoString(import->name())));
  }

  void PrintMessages(const std::vector<const pb::Descriptor*>& messages,
                     const MessageQueue& queue) {
    for (const pb::Descriptor* message : messages) {
      const bool is_placeholder = queue.has_placeholders() && message->options().map_entry();
      Open("message " + (is_placeholder ? PlaceholderName(message->name()) : message->name()));
      if (!is_placeholder) PrintBody(*message);
      Close();
    }
  }

  void PrintBody(const pb::Descriptor& message) {
    using Type = pb::Descriptor;
    PrintOptionLines(message.options());
    PrintReserved(message, 1, pb::FieldDescriptor::kMaxNumber);
    const Fields fields = InOrder(ListOf(message, message.field_count(), &Type::field));
    const Fields extensions = ListOf(message, message.extension_count(), &Type::extension);
    MessageQueue nested(ListOf(message, message.nested_type_count(), &Type::nested_type), fields,
                        extensions, style_.entries);
    std::vector<bool> oneof_printed(message.oneof_decl_count());
    for (const pb::FieldDescriptor* field : fields) {
      const pb::OneofDescriptor* oneof = field->real_containing_oneof();
      if (oneof == nullptr) {
        PrintMessagesBefore({field}, nested);
        PrintField(*field, nested);
      } else if (!oneof_printed[oneof->index()]) {
        oneof_printed[oneof->index()] = true;
        PrintOneof(*oneof, nested);
      }
    }
    for (const auto* range :
         Ordered(ListOf(message, message.extension_range_count(), &Type::extension_range),
                 &Type::ExtensionRange::start)) {
      Line(fmt::format("extensions {}{};",
                       RangeText(range->start, range->end - 1, pb::FieldDescriptor::kMaxNumber),
                       range->options_ ? InBrackets(Options(*range->options_)) : ""));
    }
    PrintExtensions(extensions, nested);
    PrintMessages(nested.TakeRest(), nested);
    for (const auto* type : ByName(ListOf(message, message.enum_type_count(), &Type::enum_type)))
      PrintEnum(*type);
  }

  void PrintMessagesBefore(const Fields& fields, MessageQueue& messages) {
    for (const pb::FieldDescriptor* field : fields) {
      if (messages.ImpliesEntry(*field) || IsGroup(*field))
        PrintMessages(messages.TakeBeforeField(), messages);
    }
  }

  void PrintOneof(const pb::OneofDescriptor& oneof, MessageQueue& nested) {
    const Fields fields = InOrder(ListOf(oneof, oneof.field_count(), &pb::OneofDescriptor::field));
    PrintMessagesBefore(fields, nested);
    Open("oneof " + oneof.name());
    PrintOptionLines(oneof.options());
    for (const pb::FieldDescriptor* field : fields) PrintField(*field, nested);
    Close();
  }

  void PrintField(const pb::FieldDescriptor& field, const MessageQueue& messages) {
    std::vector<std::string> options = Options(field.options());
    if (field.json_name() != DefaultJsonName(RealNames(field.name())))
      options.insert(options.begin(), "json_name = " + QuoteProtoString(field.json_name()));
    if (field.has_default_value())
      options.insert(options.begin(), "default = " + DefaultText(field));
    const std::string tail = fmt::format("= {}{}", field.number(), InBrackets(options));
    if (messages.ImpliesEntry(field)) {
      Line(fmt::format("{} {} {};", MapText(*field.message_type()), field.name(), tail));
      return;
    }
    if (!IsGroup(field)) {
      Line(fmt::format("{}{} {} {};", LabelText(field), TypeText(field), field.name(), tail));
      return;
    }
    Open(fmt::format("{}group {} {}", LabelText(field), field.message_type()->name(), tail));
    PrintBody(*field.message_type());
    Close();
  }

  void PrintExtensions(const Fields& extensions, MessageQueue& messages) {
    const auto key = [](const pb::FieldDescriptor* field) {
      return std::pair(std::string_view(field->containing_type()->full_name()), field->number());
    };
    const auto extended = [&](const pb::FieldDescriptor* field) { return key(field).first; };
    for (const pb::FieldDescriptor* field : Ordered(Grouped(extensions, extended), key)) {
      PrintMessagesBefore({field}, messages);
      Open("extend ." + field->containing_type()->full_name());
      PrintField(*field, messages);
      Close();
    }
  }

  // A range ends `past_end` after its last number: 1 in a message, 0 in an enum.
  template <class Type>
  void PrintReserved(const Type& type, int past_end, int max) {
    for (const auto* range :
         Ordered(ListOf(type, type.reserved_range_count(), &Type::reserved_range),
                 &Type::ReservedRange::start)) {
      Line(fmt::format("reserved {};", RangeText(range->start, range->end - past_end, max)));
    }
    std::vector<std::string_view> names(type.reserved_name_count());
    for (int i = 0; i < type.reserved_name_count(); ++i) names[i] = type.reserved_name(i);
    for (const std::string_view name : Ordered(names, std::identity()))
      Line(fmt::format("reserved {};", QuoteProtoString(name)));
  }

  void PrintEnum(const pb::EnumDescriptor& type) {
    Open("enum " + type.name());
    PrintOptionLines(type.options());
    PrintReserved(type, 0, INT_MAX);
    const bool fully = style_.order == DeclarationOrder::kFullySorted;
    const auto key = [fully](const pb::EnumValueDescriptor* value) {
      return std::tuple(fully || value->index() != 0, value->number(),
                        fully ? std::string_view(value->name()) : std::string_view());
    };
    for (const auto* value :
         Ordered(ListOf(type, type.value_count(), &pb::EnumDescriptor::value), key)) {
      Line(fmt::format("{} = {}{};", value->name(), value->number(),
                       InBrackets(Options(value->options()))));
    }
    Close();
  }

  void PrintService(const pb::ServiceDescriptor& service) {
    Open("service " + service.name());
    PrintOptionLines(service.options());
    for (const auto* method :
         ByName(ListOf(service, service.method_count(), &pb::ServiceDescriptor::method))) {
      const std::string head = fmt::format(
          "rpc {}({}.{}) returns ({}.{})", method->name(),
          method->client_streaming() ? "stream " : "", method->input_type()->full_name(),
          method->server_streaming() ? "stream " : "", method->output_type()->full_name());
      if (Options(method->options()).empty()) {
        Line(head + ";");
        continue;
      }
      Open(head);
      PrintOptionLines(method->options());
      Close();
    }
    Close();
  }

  const pb::FileDescriptor& file_;
  const PrintStyle style_;
  pb::DynamicMessageFactory factory_;
  std::string out_;
  std::size_t depth_ = 0;
};

}  // namespace

std::string PrintProtoFile(const pb::FileDescriptor& file, PrintStyle style) {
  const pb::LogSilencer silencer;
  return RealNames(FilePrinter(file, style).Print());
}

}  // namespace kronika::schema
