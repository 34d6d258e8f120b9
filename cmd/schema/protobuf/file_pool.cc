// See file_pool.h.
#include "cmd/schema/protobuf/file_pool.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/reflection.h>

#include <algorithm>
#include <set>

#include "base/text/utf8.h"
#include "cmd/schema/protobuf/builtin_files.h"
#include "cmd/schema/protobuf/declarations.h"
#include "cmd/schema/protobuf/file_limits.h"
#include "cmd/schema/protobuf/raw_options.h"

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

// Two files may give one number to different extensions. The pool then finds only one of them by
// that number, and the others are *hidden*: their values would get the wrong name, or be lost.
std::vector<const pb::FieldDescriptor*> HiddenExtensions(const pb::FileDescriptor& root,
                                                         const PoolLayer* imports) {
  std::vector<const pb::FieldDescriptor*> hidden;
  const auto add_if_hidden = [&](const pb::FieldDescriptor* field) {
    if (field->is_extension() &&
        root.pool()->FindExtensionByNumber(field->containing_type(), field->number()) != field)
      hidden.push_back(field);
  };
  std::ranges::for_each(FieldsOf(root), add_if_hidden);
  for (const PoolLayer* layer = imports; layer != nullptr; layer = layer->below())
    std::ranges::for_each(layer->extensions(), add_if_hidden);
  return hidden;
}

// Chooses by the last part of the name, since what precedes it depends on the option's scope.
bool MakeHiddenOptionsRaw(pb::FileDescriptorProto& file,
                          const std::vector<const pb::FieldDescriptor*>& hidden) {
  std::set<std::string> endings;
  for (const pb::FieldDescriptor* extension : hidden) endings.insert(extension->name() + ")");
  return MakeOptionsRaw(file, [&](const std::string& name) {
    return endings.contains(name.substr(name.find_last_of("(.") + 1));
  });
}

// A descriptor has only the numbers of its options, so it cannot say which one it means.
Status CheckOptionNumbers(pb::FileDescriptorProto& file,
                          const std::vector<const pb::FieldDescriptor*>& hidden) {
  std::set<std::pair<std::string_view, int>> used;
  ForEachOptions(file, [&](const pb::Message& options) {
    const pb::UnknownFieldSet& unknown = options.GetReflection()->GetUnknownFields(options);
    for (int i = 0; i < unknown.field_count(); ++i)
      used.emplace(options.GetDescriptor()->full_name(), unknown.field(i).number());
  });
  for (const pb::FieldDescriptor* extension : hidden) {
    if (!used.contains({extension->containing_type()->full_name(), extension->number()})) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{} and another option have the number {}; send the schema as text",
                            extension->full_name(), extension->number()));
  }
  return {};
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
  if (const auto hidden = HiddenExtensions(**built, imports.get()); !hidden.empty()) {
    if (!source.form.is_text && origin == Origin::kNew)
      KRONIKA_TRY(CheckOptionNumbers(file, hidden));
    if (MakeHiddenOptionsRaw(file, hidden)) {
      layer = std::make_unique<PoolLayer>(imports);
      built = BuildRoot(file, *layer, origin);
      if (!built) return std::unexpected(std::move(built).error());
    }
  }
  pb::FileDescriptorProto resolved;
  (*built)->CopyTo(&resolved);
  const std::string bytes = resolved.SerializePartialAsString();
  layer->Add({.descriptor = *built,
              .digest = ProtoDigest(bytes),
              .bytes = bytes.size(),
              .needs_new_parser = source.is_repaired});
  layer->Finish();
  return FilePool(std::move(layer));
}

std::vector<const PoolFile*> FilePool::Imports() const {
  std::vector<const PoolFile*> files;
  for (const PoolLayer* layer = top_->below(); layer != nullptr; layer = layer->below()) {
    for (const PoolFile& file : layer->files()) files.push_back(&file);
  }
  return files;
}

}  // namespace kronika::schema
