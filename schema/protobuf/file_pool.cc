// See file_pool.h.
#include "schema/protobuf/file_pool.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/reflection.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/text/utf8.h"
#include "schema/protobuf/builtin_files.h"
#include "schema/protobuf/declarations.h"
#include "schema/protobuf/file_limits.h"
#include "schema/protobuf/raw_options.h"

namespace kronika::schema {
namespace {

// A build reports only the first bad option of each declaration.
constexpr int kOptionRoundsMax = 8;

// The options of a file that need a file which it may not import.
struct OptionUses {
  bool newer = false;  // perhaps a standard option that the linked library does not know
  bool meta = false;   // one of confluent/meta.proto
};

OptionUses FindOptionUses(pb::FileDescriptorProto& file) {
  OptionUses uses;
  ForEachOptions(file, [&](const pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    const pb::Descriptor& type = *options.GetDescriptor();
    const pb::UnknownFieldSet& unknown = reflection.GetUnknownFields(options);
    uses.newer = uses.newer || !unknown.empty();
    for (int i = 0; i < unknown.field_count(); ++i)
      uses.meta = uses.meta || unknown.field(i).number() == kMetaOptionNumber;
    for (const auto& option : reflection.GetRepeatedFieldRef<pb::UninterpretedOption>(
             options, type.FindFieldByName("uninterpreted_option"))) {
      const std::string name = OptionName(option);
      uses.newer = uses.newer || (!name.starts_with('(') && !type.FindFieldByName(name));
      uses.meta = uses.meta || (name.ends_with("_meta)") && (name.starts_with("(confluent.") ||
                                                             name.starts_with("(.confluent.")));
    }
  });
  return uses;
}

Status PlanImports(pb::FileDescriptorProto& file, ImportPlan& plan) {
  bool sees_meta = false;
  for (const std::string& import : file.dependency()) {
    KRONIKA_TRY(plan.Add(import));
    sees_meta = sees_meta || plan.ExportsMeta(import);
  }
  const OptionUses uses = FindOptionUses(file);
  const bool has_own_meta = plan.replaces_meta() || file.package() == "confluent" ||
                            std::ranges::count(file.extension(), kMetaOptionNumber,
                                               &pb::FieldDescriptorProto::number) > 0;
  // Kafka Connect's converter uses these options without the import, which other readers need.
  if (uses.meta && !sees_meta && !has_own_meta) {
    file.add_dependency(std::string(kMetaFile));
    KRONIKA_TRY(plan.Add(std::string(kMetaFile)));
  }
  if (!uses.newer || file.package() == "google.protobuf") return {};
  return plan.Add(std::string(kDescriptorFile));
}

// Lets these names begin at the outermost scope. Returns whether any has changed.
bool AnchorOptions(pb::FileDescriptorProto& file, const std::set<std::string>& names) {
  bool changed = false;
  ForEachOptions(file, [&](pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    const auto* field = options.GetDescriptor()->FindFieldByName("uninterpreted_option");
    for (int i = 0; i < reflection.FieldSize(options, field); ++i) {
      auto& option = static_cast<pb::UninterpretedOption&>(
          *reflection.MutableRepeatedMessage(&options, field, i));
      const std::string name = OptionName(option);
      if (!names.contains(name) || !name.starts_with('(') || name.starts_with("(.")) continue;
      option.mutable_name(0)->mutable_name_part()->insert(0, ".");
      changed = true;
    }
  });
  return changed;
}

// Builds a schema's own file, and makes as few options raw as it can.
Result<const pb::FileDescriptor*> BuildRoot(pb::FileDescriptorProto& file, PoolLayer& layer,
                                            Origin origin) {
  const auto any = [](const std::string&) { return true; };
  if (const Status affordable = layer.option_costs().Add(file); !affordable) {
    if (origin == Origin::kNew) return std::unexpected(affordable.error());
    ForEachOptions(file, [](pb::Message& options) {
      options.GetReflection()->MutableUnknownFields(&options)->Clear();
    });
    MakeOptionsRaw(file, any);
  }
  BadOptions bad;
  auto built = layer.Build(file, &bad);
  for (int round = 1; !built && !bad.all.empty(); ++round) {
    const auto is_suspect = [&](const std::string& name) {
      return round > kOptionRoundsMax || bad.all.contains(name) ||
             (round == kOptionRoundsMax && name.starts_with('('));
    };
    const bool anchored = round < kOptionRoundsMax && AnchorOptions(file, bad.shadowed);
    if (!anchored && !MakeOptionsRaw(file, is_suspect)) break;
    built = layer.Build(file, &bad);
  }
  // Other registries also store options that do not apply, such as `packed` for a string.
  if (built || origin == Origin::kNew || !MakeOptionsRaw(file, any)) return built;
  return layer.Build(file);
}

// The values of these (pool_layer.h) would get the wrong name, or be lost.
std::vector<const pb::FieldDescriptor*> HiddenExtensions(const pb::FileDescriptor& root,
                                                         const PoolLayer* imports) {
  std::vector<const pb::FieldDescriptor*> hidden;
  if (imports != nullptr) hidden = imports->HiddenExtensions(*root.pool());
  for (const pb::FieldDescriptor* field : FieldsOf(root)) {
    if (field->is_extension() &&
        root.pool()->FindExtensionByNumber(field->containing_type(), field->number()) != field)
      hidden.push_back(field);
  }
  return hidden;
}

// An option's name may leave out any scope that it shares with its extension.
bool MakeHiddenOptionsRaw(pb::FileDescriptorProto& file,
                          const std::vector<const pb::FieldDescriptor*>& hidden) {
  const std::string package = file.package() + ".";
  std::set<std::string> names;
  for (const pb::FieldDescriptor* extension : hidden) {
    const std::string& name = extension->full_name();
    names.insert({fmt::format("({})", name), fmt::format("(.{})", name)});
    const bool is_own = extension->file()->name() == kRootFileName;
    for (std::size_t dot = 0; (dot = name.find('.', dot + 1)) != std::string::npos;) {
      if (is_own || package.starts_with(name.substr(0, dot + 1)))
        names.insert(fmt::format("({})", name.substr(dot + 1)));
    }
  }
  return MakeOptionsRaw(file, [&](const std::string& name) { return names.contains(name); });
}

// Whether `extension` reads the values with its number, and writes each back as it was.
bool ReadsWhole(const pb::FieldDescriptor& extension, const pb::UnknownFieldSet& values,
                pb::MessageFactory& factory) {
  int count = 0;
  for (int i = 0; i < values.field_count(); ++i) {
    if (values.field(i).number() != extension.number()) continue;
    pb::UnknownFieldSet value;
    value.AddField(values.field(i));
    std::string bytes;
    const std::unique_ptr<pb::Message> read(
        factory.GetPrototype(extension.containing_type())->New());
    if (!value.SerializeToString(&bytes) || !read->ParsePartialFromString(bytes)) return false;
    read->DiscardUnknownFields();
    if (read->SerializePartialAsString() != bytes) return false;
    ++count;
  }
  return count <= 1 || extension.is_repeated() || extension.message_type() != nullptr;
}

// A descriptor has only the numbers of its options. Each means the extension that `pool` finds.
Status CheckOptionNumbers(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool,
                          const std::vector<const pb::FieldDescriptor*>& hidden) {
  std::map<std::pair<std::string_view, int>, const pb::FieldDescriptor*> found;
  for (const pb::FieldDescriptor* each : hidden) {
    found[{each->containing_type()->full_name(), each->number()}] =
        pool.FindExtensionByNumber(each->containing_type(), each->number());
  }
  pb::DynamicMessageFactory factory(&pool);
  const pb::FieldDescriptor* misread = nullptr;
  ForEachOptions(file, [&](const pb::Message& options) {
    const pb::UnknownFieldSet& values = options.GetReflection()->GetUnknownFields(options);
    std::set<int> numbers;
    for (int i = 0; i < values.field_count(); ++i) numbers.insert(values.field(i).number());
    for (const int number : numbers) {
      const auto at = found.find({options.GetDescriptor()->full_name(), number});
      if (at != found.end() && !ReadsWhole(*at->second, values, factory)) misread = at->second;
    }
  });
  if (misread == nullptr) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{} and another option have the number {}; send the schema as text",
                          misread->full_name(), misread->number()));
}

}  // namespace

Result<FilePool> FilePool::Build(const ProtoSource& source, const ReferencedFile& referenced,
                                 Origin origin, ImportCache& cache) {
  pb::FileDescriptorProto& file = *source.declarations;
  ImportPlan plan(referenced, file.ByteSizeLong());
  KRONIKA_TRY(PlanImports(file, plan));
  KRONIKA_ASSIGN(const auto imports, plan.Build(cache));
  auto layer = std::make_unique<PoolLayer>(imports);
  file.set_name(kRootFileName);
  auto built = BuildRoot(file, *layer, origin);
  if (!built && !plan.missing().empty() && built.error().text.contains("not defined")) {
    built.error().text += ToUtf8(fmt::format(
        " The import \"{:.200}\" is not built in; register it, and add a reference with this name",
        plan.missing().front()));
  }
  if (!built) return std::unexpected(std::move(built).error());
  Status numbers;
  if (const auto hidden = HiddenExtensions(**built, imports.get()); !hidden.empty()) {
    if (!source.form.is_text) numbers = CheckOptionNumbers(file, layer->pool(), hidden);
    if (!numbers && origin == Origin::kNew) return std::unexpected(numbers.error());
    if (MakeHiddenOptionsRaw(file, hidden)) {
      layer = std::make_unique<PoolLayer>(imports);
      built = BuildRoot(file, *layer, origin);
      if (!built) return std::unexpected(std::move(built).error());
    }
  }
  pb::FileDescriptorProto resolved;
  (*built)->CopyTo(&resolved);
  const std::string bytes = resolved.SerializePartialAsString();
  layer->Add({.descriptor = *built, .digest = ProtoDigest(bytes), .bytes = bytes.size()});
  layer->Finish();
  return FilePool(std::move(layer), !numbers);
}

std::vector<const PoolFile*> FilePool::Imports() const {
  std::vector<const PoolFile*> files;
  for (const PoolLayer* layer = top_->below(); layer != nullptr; layer = layer->below()) {
    for (const PoolFile& file : layer->files()) files.push_back(&file);
  }
  return files;
}

}  // namespace kronika::schema
