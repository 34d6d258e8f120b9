// See file_reader.h.
#include "schema/protobuf/file_reader.h"

#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <string>

#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "schema/protobuf/file_limits.h"
#include "schema/protobuf/file_repairs.h"
#include "schema/protobuf/raw_options.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

constexpr const char* kNoEditions =
    R"(Protobuf editions are not supported; use syntax = "proto3" or "proto2")";

class FirstSyntaxError final : public pb::io::ErrorCollector {
 public:
  void AddError(int line, pb::io::ColumnNumber column, const std::string& message) override {
    if (!text_.empty()) return;
    text_ = ToUtf8(fmt::format("line {}, column {}: {:.300}", line + 1, column + 1, message));
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

Result<pb::FileDescriptorProto> ReadText(std::string_view text) {
  KRONIKA_TRY(CheckProtoText(text));
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  FirstSyntaxError error;
  pb::io::Tokenizer tokens(&input, &error);
  tokens.Next();
  if (tokens.current().text == "edition") return Fail(ErrorCode::kInvalidArgument, kNoEditions);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  pb::FileDescriptorProto file;
  if (parser.Parse(&tokens, &file) && error.text().empty()) return file;
  return Fail(ErrorCode::kInvalidArgument, error.text());
}

Result<pb::FileDescriptorProto> ReadDescriptor(const std::string& bytes) {
  pb::FileDescriptorProto file;
  if (!file.ParseFromString(bytes)) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "the schema is neither the text of a .proto file nor a FileDescriptorProto in Base64");
  }
  if (file.syntax() == "editions") return Fail(ErrorCode::kInvalidArgument, kNoEditions);
  // Such an option holds text, whose nesting nothing has checked. No compiler leaves one.
  bool uninterpreted = false;
  ForEachOptions(file, [&](const pb::Message& options) {
    const auto* field = options.GetDescriptor()->FindFieldByName("uninterpreted_option");
    uninterpreted = uninterpreted || options.GetReflection()->FieldSize(options, field) > 0;
  });
  RemoveRawOptions(file);
  PutStandIns(file);
  if (!uninterpreted) return file;
  return Fail(ErrorCode::kInvalidArgument,
              "the FileDescriptorProto has uninterpreted options; send the schema as text");
}

void FindSpelledEntries(const pb::DescriptorProto& message, const std::string& scope,
                        std::set<std::string>& names) {
  const std::string name = scope.empty() ? message.name() : scope + "." + message.name();
  if (IsSpelledOutEntry(message)) names.insert(name);
  for (const auto& nested : message.nested_type()) FindSpelledEntries(nested, name, names);
}

}  // namespace

Result<ProtoSource> ReadProtoFile(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  KRONIKA_ASSIGN(text, WithoutByteOrderMark(text));
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos)
    return Fail(ErrorCode::kInvalidArgument, "the schema is empty");
  // Every statement of a .proto file has a character that Base64 lacks.
  const auto bytes = FromBase64(text.substr(first, text.find_last_not_of(kBlanks) + 1 - first));
  if (bytes ? bytes->contains(kStandInMark) : text.contains(kStandInMark))
    return Fail(ErrorCode::kInvalidArgument, fmt::format("the word {} is reserved", kStandInMark));
  const std::string prepared = bytes ? "" : WithStandIns(text);
  auto read = bytes ? ReadDescriptor(*bytes) : ReadText(prepared);
  const std::string repaired = read || bytes ? prepared : RepairConfluentsText(prepared);
  if (repaired != prepared) read = ReadText(repaired);
  KRONIKA_ASSIGN(auto file, std::move(read));
  file.clear_name();
  delete file.release_source_code_info();  // clearing it would keep its memory
  KRONIKA_TRY(CheckProtoFile(file));
  ProtoSource out{.declarations = {}, .form = {.is_text = !bytes}};
  out.form.has_placeholders = ReplacePlaceholders(file);
  RepairProtoFile(file);
  for (const auto& message : file.message_type())
    FindSpelledEntries(message, file.package(), out.form.spelled_entries);
  out.declarations = std::make_shared<pb::FileDescriptorProto>(std::move(file));
  return out;
}

}  // namespace kronika::schema
