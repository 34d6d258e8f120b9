// See file_pool.h.
#include "cmd/schema/protobuf/file_pool.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/reflection.h>

#include <set>

#include "base/contains.h"
#include "base/text/utf8.h"
#include "cmd/schema/protobuf/builtin_files.h"
#include "cmd/schema/protobuf/file_limits.h"

namespace kronika::schema {
namespace {

// What Confluent's registry calls a file that nothing imports.
constexpr const char* kRootFileName = "default";
constexpr std::size_t kPoolBytesMax = 4 * kSchemaBytesMax;

class FirstBuildError final : public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(const std::string& file, const std::string& element, const pb::Message*,
                ErrorLocation, const std::string& message) override {
    if (!text_.empty()) return;
    if (file != kRootFileName) text_ = fmt::format("the import {:.200}: ", file);
    if (element != file && !element.empty()) text_ += element + ": ";
    text_ = ToUtf8(fmt::format("{}{:.1000}", text_, message));
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// Whether the file may use a standard option that the linked library does not know.
bool MayUseNewerOptions(pb::FileDescriptorProto& file) {
  bool found = false;
  ForEachOptions(file, [&](const pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    const pb::Descriptor& type = *options.GetDescriptor();
    found = found || !reflection.GetUnknownFields(options).empty();
    for (const auto& option : reflection.GetRepeatedFieldRef<pb::UninterpretedOption>(
             options, type.FindFieldByName("uninterpreted_option"))) {
      const auto& name = option.name(0);
      found = found || (!name.is_extension() && !type.FindFieldByName(name.name_part()));
    }
  });
  return found;
}

// Keeps the two options without which a file's declarations are invalid or mean something else.
void DropOptions(pb::FileDescriptorProto& file) {
  ForEachOptions(file, [](pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    const auto* field = options.GetDescriptor()->FindFieldByName("uninterpreted_option");
    for (int i = reflection.FieldSize(options, field) - 1; i >= 0; --i) {
      const auto& option = static_cast<const pb::UninterpretedOption&>(
          reflection.GetRepeatedMessage(options, field, i));
      const std::string& name = option.name(0).name_part();
      if (name == "allow_alias" || name == "map_entry") continue;
      reflection.SwapElements(&options, field, i, reflection.FieldSize(options, field) - 1);
      reflection.RemoveLast(&options, field);
    }
  });
}

// In text, a group declares its type in place. A descriptor can name any, even its own parent.
Status CheckGroups(const pb::FileDescriptor& file) {
  std::vector<const pb::FieldDescriptor*> fields;
  fields.reserve(file.extension_count());
  for (int i = 0; i < file.extension_count(); ++i) fields.push_back(file.extension(i));
  for (const pb::Descriptor* message : MessagesOf(file)) {
    for (int i = 0; i < message->field_count(); ++i) fields.push_back(message->field(i));
    for (int i = 0; i < message->extension_count(); ++i) fields.push_back(message->extension(i));
  }
  std::set<std::string_view> types;
  for (const pb::FieldDescriptor* field : fields) {
    if (field->type() != pb::FieldDescriptor::TYPE_GROUP) continue;
    const pb::Descriptor& type = *field->message_type();
    const auto* scope = field->is_extension() ? field->extension_scope() : field->containing_type();
    if (type.file() == &file && type.containing_type() == scope &&
        types.insert(type.full_name()).second)
      continue;
    return Fail(ErrorCode::kInvalidArgument,
                field->full_name() + ": a group needs a type of its own, declared beside it");
  }
  return {};
}

}  // namespace

class FilePool::Loader {
 public:
  Loader(FilePool& out, const Imports& imports, Origin origin)
      : out_(out), imports_(imports), origin_(origin) {}

  Status Add(pb::FileDescriptorProto file, const std::string& path) {
    out_.bytes_ += file.ByteSizeLong();
    if (out_.bytes_ > kPoolBytesMax) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("the schema and its imports have more than {} bytes", kPoolBytesMax));
    }
    file.set_name(path);
    importers_.push_back(path);
    for (const std::string& import : file.dependency()) KRONIKA_TRY(Import(import));
    if (file.package() != "google.protobuf" && MayUseNewerOptions(file))
      KRONIKA_TRY(Import(std::string(kDescriptorFile)));
    importers_.pop_back();
    if (const Status affordable = option_costs_.Add(file); !affordable) {
      if (origin_ == Origin::kNew) return affordable;
      DropOptions(file);
      ForEachOptions(file, [](pb::Message& options) {
        options.GetReflection()->MutableUnknownFields(&options)->Clear();
      });
    }
    Status built = Build(file);
    if (built || origin_ == Origin::kNew) return built;
    DropOptions(file);
    return Build(file);
  }

 private:
  Status Import(const std::string& path) {
    if (out_.pool_->FindFileByName(path) != nullptr) return {};
    if (Contains(importers_, path)) return Refuse(path, "imports itself");
    if (importers_.size() > kDepthMax)
      return Refuse(path, fmt::format("is more than {} imports away", kDepthMax));
    if (const pb::FileDescriptor* referenced = imports_(path)) {
      pb::FileDescriptorProto file;
      referenced->CopyTo(&file);
      return Add(std::move(file), path);
    }
    if (auto file = FindBuiltinFile(path)) return Add(*std::move(file), path);
    return Refuse(path, "is not built in; register it, and add a reference with this name");
  }

  Status Build(const pb::FileDescriptorProto& file) {
    FirstBuildError error;
    const pb::FileDescriptor* built = out_.pool_->BuildFileCollectingErrors(file, &error);
    if (built == nullptr) return Fail(ErrorCode::kInvalidArgument, error.text());
    KRONIKA_TRY(CheckGroups(*built));
    out_.files_.push_back(built);
    return {};
  }

  static Status Refuse(std::string_view path, std::string_view why) {
    return Fail(ErrorCode::kInvalidArgument,
                ToUtf8(fmt::format("the import \"{:.200}\" {}", path, why)));
  }

  FilePool& out_;
  const Imports& imports_;
  const Origin origin_;
  std::vector<std::string> importers_;  // the files that wait for their imports
  OptionCosts option_costs_;
};

FilePool::FilePool() : pool_(std::make_unique<pb::DescriptorPool>()) {}
FilePool::FilePool(FilePool&&) noexcept = default;
FilePool& FilePool::operator=(FilePool&&) noexcept = default;
FilePool::~FilePool() = default;

Result<FilePool> FilePool::Build(pb::FileDescriptorProto file, const Imports& imports,
                                 Origin origin) {
  FilePool out;
  KRONIKA_TRY(Loader(out, imports, origin).Add(std::move(file), kRootFileName));
  return out;
}

std::vector<const pb::Descriptor*> MessagesOf(const pb::FileDescriptor& file) {
  std::vector<const pb::Descriptor*> messages;
  messages.reserve(file.message_type_count());
  for (int i = 0; i < file.message_type_count(); ++i) messages.push_back(file.message_type(i));
  for (std::size_t next = 0; next < messages.size(); ++next) {
    const pb::Descriptor& message = *messages[next];
    for (int i = 0; i < message.nested_type_count(); ++i)
      messages.push_back(message.nested_type(i));
  }
  return messages;
}

}  // namespace kronika::schema
