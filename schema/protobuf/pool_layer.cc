// See pool_layer.h.
#include "schema/protobuf/pool_layer.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include "base/text/utf8.h"
#include "schema/protobuf/declarations.h"
#include "schema/protobuf/raw_options.h"

namespace kronika::schema {
namespace {

class BuildErrors final : public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(const std::string& file, const std::string& element, const pb::Message* source,
                ErrorLocation, const std::string& message) override {
    if (const auto* option = dynamic_cast<const pb::UninterpretedOption*>(source)) {
      options.all.insert(OptionName(*option));
      if (message.contains("is resolved to")) options.shadowed.insert(OptionName(*option));
    }
    if (!first.empty()) return;
    if (file != kRootFileName) first = fmt::format("the import {:.200}: ", file);
    if (element != file && !element.empty()) first += element + ": ";
    first = ToUtf8(fmt::format("{}{:.1000}", first, message));
  }

  std::string first;
  BadOptions options;
};

// In text, a group declares its type in place. A descriptor can name any, even its own parent.
Status CheckGroups(const pb::FileDescriptor& file) {
  std::set<std::string_view> types;
  for (const pb::FieldDescriptor* field : FieldsOf(file)) {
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

// The library finds a name that is declared twice only within one layer. If two nested names are
// equal, then so are two of the top level, or one of those and a package.
Status CheckNamesAreNew(const pb::FileDescriptorProto& file, const pb::DescriptorPool& below) {
  const auto conflict = [](const std::string& name, const pb::FileDescriptor& other) {
    return Fail(ErrorCode::kInvalidArgument,
                ToUtf8(fmt::format(R"("{:.600}" is already defined in file "{:.200}")", name,
                                   other.name())));
  };
  const std::string scope = file.package().empty() ? "" : file.package() + ".";
  for (std::size_t end = 0; (end = scope.find('.', end + 1)) != std::string::npos;) {
    const pb::FileDescriptor* other = below.FindFileContainingSymbol(scope.substr(0, end));
    if (other != nullptr && !(other->package() + ".").starts_with(scope.substr(0, end + 1)))
      return conflict(scope.substr(0, end), *other);
  }
  std::vector<std::string> names;
  for (const auto& message : file.message_type()) names.push_back(scope + message.name());
  for (const auto& extension : file.extension()) names.push_back(scope + extension.name());
  for (const auto& service : file.service()) names.push_back(scope + service.name());
  for (const auto& type : file.enum_type()) {
    names.push_back(scope + type.name());
    for (const auto& value : type.value()) names.push_back(scope + value.name());
  }
  for (const std::string& name : names) {
    if (const auto* other = below.FindFileContainingSymbol(name)) return conflict(name, *other);
  }
  return {};
}

}  // namespace

PoolLayer::PoolLayer(std::shared_ptr<const PoolLayer> below)
    : below_(std::move(below)),
      pool_(below_ ? std::make_unique<pb::DescriptorPool>(&below_->pool())
                   : std::make_unique<pb::DescriptorPool>()),
      option_costs_(below_ ? &below_->option_costs_ : nullptr) {}

PoolLayer::~PoolLayer() = default;

Result<const pb::FileDescriptor*> PoolLayer::Build(const pb::FileDescriptorProto& file,
                                                   BadOptions* bad_options) {
  if (below_) KRONIKA_TRY(CheckNamesAreNew(file, below_->pool()));
  BuildErrors errors;
  const pb::FileDescriptor* built = pool_->BuildFileCollectingErrors(file, &errors);
  if (bad_options != nullptr) *bad_options = std::move(errors.options);
  if (built == nullptr) return Fail(ErrorCode::kInvalidArgument, std::move(errors.first));
  KRONIKA_TRY(CheckGroups(*built));
  return built;
}

void PoolLayer::Add(PoolFile file) {
  bytes_ += file.bytes;
  for (const pb::FieldDescriptor* field : FieldsOf(*file.descriptor)) {
    if (field->is_extension()) extensions_.push_back(field);
  }
  files_.push_back(std::move(file));
}

std::vector<const pb::FieldDescriptor*> PoolLayer::HiddenExtensions(
    const pb::DescriptorPool& pool) const {
  std::vector<const pb::FieldDescriptor*> hidden;
  for (const PoolLayer* layer = this; layer != nullptr; layer = layer->below()) {
    for (const pb::FieldDescriptor* each : layer->extensions_) {
      if (pool.FindExtensionByNumber(each->containing_type(), each->number()) != each)
        hidden.push_back(each);
    }
  }
  return hidden;
}

void PoolLayer::Finish() {
  std::vector<const pb::FileDescriptor*> descriptors;
  descriptors.reserve(files_.size());
  for (const PoolFile& file : files_) descriptors.push_back(file.descriptor);
  checker_ =
      std::make_unique<const PayloadChecker>(descriptors, below_ ? &below_->checker() : nullptr);
}

}  // namespace kronika::schema
