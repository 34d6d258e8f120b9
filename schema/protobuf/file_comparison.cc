// See file_comparison.h.
#include "schema/protobuf/file_comparison.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <deque>
#include <set>
#include <string_view>

#include "schema/protobuf/declarations.h"
#include "schema/protobuf/file_repairs.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

using ProtoField = pb::FieldDescriptor;

constexpr std::size_t kProtoFindingsMax = 100;

// Returns one type for all types that can read each other's values.
ProtoField::Type Encoding(const ProtoField& field) {
  switch (field.type()) {
    case ProtoField::TYPE_UINT32:
    case ProtoField::TYPE_INT64:
    case ProtoField::TYPE_UINT64:
    case ProtoField::TYPE_BOOL:
    case ProtoField::TYPE_ENUM:
      return ProtoField::TYPE_INT32;
    case ProtoField::TYPE_SINT64:
      return ProtoField::TYPE_SINT32;
    case ProtoField::TYPE_SFIXED32:
      return ProtoField::TYPE_FIXED32;
    case ProtoField::TYPE_SFIXED64:
      return ProtoField::TYPE_FIXED64;
    case ProtoField::TYPE_STRING:
      return ProtoField::TYPE_BYTES;
    default:
      return field.type();
  }
}

std::string DescribeType(const ProtoField& field) {
  if (field.is_map()) return "a map";
  if (field.message_type() != nullptr)
    return fmt::format("the {} {}", field.type_name(), field.message_type()->full_name());
  return field.enum_type() ? "the enum " + field.enum_type()->full_name() : field.type_name();
}

// The name of a type within its package. A changed package is reported once, not for each use.
std::string_view NameInPackage(const pb::Descriptor& type) {
  const std::string& package = type.file()->package();
  return std::string_view(type.full_name()).substr(package.empty() ? 0 : package.size() + 1);
}

class FileComparison {
 public:
  explicit FileComparison(ProtoFiles files) : files_(files) {}

  std::vector<Incompatibility> Run() {
    const std::string& package = files_.reader.package();
    if (package != files_.writer.package()) {
      Report("PACKAGE_CHANGED", "package",
             fmt::format("the package is '{}' in the reader's schema, but '{}' in the writer's",
                         package, files_.writer.package()));
    }
    for (const pb::Descriptor* writer : MessagesOf(files_.writer)) {
      if (writer->options().map_entry()) continue;
      const pb::Descriptor* reader = files_.reader.pool()->FindMessageTypeByName(
          fmt::format("{}{}{}", package, package.empty() ? "" : ".", NameInPackage(*writer)));
      // It became a message if somebody registered an edited copy of the served text.
      const bool is_placeholder =
          writer->field_count() == 0 && writer->name().ends_with(PlaceholderName("Entry"));
      if (reader != nullptr) {
        Schedule({reader, writer});
      } else if (!is_placeholder) {
        Report("MESSAGE_REMOVED", writer->full_name(), "the reader's schema lacks this message");
      }
    }
    for (; !pending_.empty(); pending_.pop_front()) CompareMessages(pending_.front());
    return std::move(found_);
  }

 private:
  template <class T>
  struct Pair {
    const T* reader;
    const T* writer;
  };

  void Report(std::string rule, std::string path, std::string description) {
    if (found_.size() < kProtoFindingsMax)
      found_.push_back(
          {std::move(rule), RealNames(std::move(path)), RealNames(std::move(description))});
  }

  void Schedule(Pair<pb::Descriptor> messages) {
    if (scheduled_.emplace(messages.reader->full_name(), messages.writer->full_name()).second)
      pending_.push_back(messages);
  }

  void CompareMessages(Pair<pb::Descriptor> messages) {
    for (int i = 0; i < messages.writer->field_count(); ++i) {
      const ProtoField* writer = messages.writer->field(i);
      const ProtoField* reader = messages.reader->FindFieldByNumber(writer->number());
      if (reader != nullptr) {
        CompareFields({reader, writer});
      } else if (writer->is_required()) {
        Report("REQUIRED_FIELD_REMOVED", writer->full_name(),
               fmt::format("the reader's schema lacks the required field {}", writer->number()));
      }
      const pb::OneofDescriptor* oneof = writer->real_containing_oneof();
      if (oneof == nullptr) continue;
      const pb::OneofDescriptor* kept = messages.reader->FindOneofByName(oneof->name());
      if (kept != nullptr && (reader == nullptr || reader->containing_oneof() != kept)) {
        Report("ONEOF_FIELD_REMOVED", writer->full_name(),
               fmt::format("the oneof {} of the reader's schema lacks the field {}", oneof->name(),
                           writer->number()));
      }
    }
    for (int i = 0; i < messages.reader->field_count(); ++i) {
      const ProtoField& reader = *messages.reader->field(i);
      const ProtoField* writer = messages.writer->FindFieldByNumber(reader.number());
      if (!reader.is_required() || (writer != nullptr && writer->is_required())) continue;
      Report("REQUIRED_FIELD_ADDED", reader.full_name(),
             fmt::format("the reader's schema requires the field {}, but the writer's does not",
                         reader.number()));
    }
    for (int i = 0; i < messages.reader->real_oneof_decl_count(); ++i)
      CheckOneof(*messages.reader->oneof_decl(i), *messages.writer);
  }

  // A oneof keeps only its last field, so it must not gather fields that a writer can set together.
  void CheckOneof(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer_message) {
    const ProtoField* first = nullptr;
    for (int i = 0; i < oneof.field_count(); ++i) {
      const ProtoField* field = writer_message.FindFieldByNumber(oneof.field(i)->number());
      if (field == nullptr) continue;
      if (first == nullptr) {
        first = field;
        continue;
      }
      const pb::OneofDescriptor* origin = field->real_containing_oneof();
      if (origin != nullptr && origin == first->real_containing_oneof()) continue;
      const bool existed = writer_message.FindOneofByName(oneof.name()) != nullptr;
      Report(
          existed ? "FIELD_MOVED_TO_EXISTING_ONEOF" : "MULTIPLE_FIELDS_MOVED_TO_ONEOF",
          oneof.full_name(),
          fmt::format("the writer's schema can set both {} and {}, but this oneof keeps only one",
                      first->name(), field->name()));
      return;
    }
  }

  void CompareFields(Pair<ProtoField> fields) {
    const auto& [reader, writer] = fields;
    const auto report_types = [&](const char* rule) {
      Report(rule, fields.reader->full_name(),
             fmt::format("the field {} is {} in the reader's schema, but {} in the writer's",
                         fields.reader->number(), DescribeType(*fields.reader),
                         DescribeType(*fields.writer)));
    };
    const Pair<pb::Descriptor> types{reader->message_type(), writer->message_type()};
    if (Encoding(*reader) != Encoding(*writer)) {
      report_types(types.reader || types.writer ? "FIELD_KIND_CHANGED"
                                                : "FIELD_SCALAR_KIND_CHANGED");
    } else if (types.reader == nullptr) {
      if (reader->is_repeated() == writer->is_repeated()) return;
      if (Encoding(*reader) == ProtoField::TYPE_BYTES) return;
      Report("FIELD_NUMERIC_LABEL_CHANGED", reader->full_name(),
             fmt::format("the numeric field {} is repeated only in the {}'s schema",
                         reader->number(), reader->is_repeated() ? "reader" : "writer"));
    } else if ((reader->is_map() && writer->is_map()) || AreSameType(types)) {
      Schedule(types);
    } else {
      report_types(reader->is_map() || writer->is_map() ? "FIELD_KIND_CHANGED"
                                                        : "FIELD_NAMED_TYPE_CHANGED");
    }
  }

  // A type may move to another file or package. Its fields are compared in any case.
  static bool AreSameType(Pair<pb::Descriptor> types) {
    return types.reader->full_name() == types.writer->full_name() ||
           NameInPackage(*types.reader) == NameInPackage(*types.writer);
  }

  const ProtoFiles files_;
  std::set<std::pair<std::string_view, std::string_view>> scheduled_;
  std::deque<Pair<pb::Descriptor>> pending_;
  std::vector<Incompatibility> found_;
};

}  // namespace

std::vector<Incompatibility> CompareProtoFiles(ProtoFiles files) {
  return FileComparison(files).Run();
}

}  // namespace kronika::schema
