// See import_plan.h.
#include "schema/protobuf/import_plan.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <openssl/sha.h>

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/text/utf8.h"
#include "schema/protobuf/builtin_files.h"
#include "schema/schema.h"

namespace kronika::schema {
namespace {

constexpr std::size_t kPoolBytesMax = 4 * kSchemaBytesMax;
constexpr std::size_t kMissingImportsMax = 100;
// Each of a file's names is searched in every layer, so there must be few. After the first ones,
// a layer takes all files down to a quarter of the size of its first. A large file gets only one.
constexpr std::size_t kSingleFileLayers = 4;
constexpr std::size_t kLayerSizeRatio = 4;
constexpr std::size_t kLayeredRootBytesMax = std::size_t{32} << 10;

std::unexpected<Error> BadImport(std::string_view path, std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument,
              ToUtf8(fmt::format("the import \"{:.200}\" {}", path, why)));
}

bool DeclaresMetaNumber(const pb::FileDescriptor& file) {
  for (int i = 0; i < file.extension_count(); ++i) {
    if (file.extension(i)->number() == kMetaOptionNumber) return true;
  }
  return false;
}

}  // namespace

std::string ProtoDigest(std::string_view bytes) {
  std::string sum(SHA256_DIGEST_LENGTH, '\0');
  const auto* digested = SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                                reinterpret_cast<unsigned char*>(sum.data()));
  KRONIKA_CHECK(digested != nullptr, "OpenSSL has no SHA-256");
  return sum;
}

ImportPlan::ImportPlan(ReferencedFile referenced, std::size_t root_bytes)
    : referenced_(std::move(referenced)),
      root_bytes_(root_bytes),
      bytes_(root_bytes),
      importers_{kRootFileName} {}

Status ImportPlan::Add(const std::string& path) {
  if (files_.contains(path)) return {};
  if (std::ranges::contains(importers_, path)) return BadImport(path, "imports itself");
  if (importers_.size() > kDepthMax)
    return BadImport(path, fmt::format("is more than {} imports away", kDepthMax));
  File file = Find(path);
  bytes_ += file.source.bytes;
  if (bytes_ > kPoolBytesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the schema and its imports have more than {} bytes", kPoolBytesMax));
  }
  if (file.source.is_missing) missing_.push_back(path);
  if (missing_.size() > kMissingImportsMax)
    return BadImport(path, fmt::format("and {} others have no reference", kMissingImportsMax));
  importers_.push_back(path);
  for (const std::string& import : file.imports) KRONIKA_TRY(Add(import));
  importers_.pop_back();
  file.exports_meta =
      path == kMetaFile ||
      std::ranges::any_of(file.public_imports, [&](const auto& each) { return ExportsMeta(each); });
  if (path != kMetaFile && file.source.descriptor != nullptr)
    replaces_meta_ = replaces_meta_ || DeclaresMetaNumber(*file.source.descriptor);
  files_.emplace(path, std::move(file));
  import_order_.push_back(path);
  return {};
}

ImportPlan::File ImportPlan::Find(const std::string& path) const {
  if (const PoolFile* referenced = referenced_(path)) {
    File file{.source = *referenced};
    const pb::FileDescriptor& built = *referenced->descriptor;
    for (int i = 0; i < built.dependency_count(); ++i)
      file.imports.push_back(built.dependency(i)->name());
    for (int i = 0; i < built.public_dependency_count(); ++i)
      file.public_imports.push_back(built.public_dependency(i)->name());
    return file;
  }
  auto builtin = FindBuiltinFile(path);
  if (!builtin) return {.source = {.digest = "missing", .is_missing = true}};
  File file{.source = {.digest = "built in", .bytes = builtin->ByteSizeLong()}};
  file.imports.assign(builtin->dependency().begin(), builtin->dependency().end());
  for (const int index : builtin->public_dependency())
    file.public_imports.push_back(builtin->dependency(index));
  file.builtin = std::make_shared<const pb::FileDescriptorProto>(*std::move(builtin));
  return file;
}

std::vector<std::vector<std::string>> ImportPlan::PathsByLayer() const {
  std::multimap<std::size_t, const std::string*, std::greater<>> by_size;
  for (const auto& [path, file] : files_) by_size.emplace(file.source.bytes, &path);
  std::vector<std::vector<std::string>> layers;
  std::set<std::string_view> placed;
  const auto place = [&](const auto& self, const std::string& path) -> void {
    if (!placed.insert(path).second) return;
    for (const std::string& import : files_.at(path).imports) self(self, import);
    layers.back().push_back(path);
  };
  std::size_t first_bytes = 0;  // of the file that began the last layer
  for (const auto& [bytes, path] : by_size) {
    if (placed.contains(*path)) continue;
    const bool is_apart =
        layers.size() < kSingleFileLayers || bytes * kLayerSizeRatio < first_bytes;
    if (layers.empty() || (is_apart && root_bytes_ <= kLayeredRootBytesMax)) {
      layers.emplace_back();
      first_bytes = bytes;
    }
    place(place, *path);
  }
  return layers;
}

Result<std::shared_ptr<const PoolLayer>> ImportPlan::Build(ImportCache& cache) const {
  KRONIKA_ASSIGN(auto top, BuildLayers(PathsByLayer(), "", cache));
  if (!top || top->HiddenExtensions(top->pool()).empty()) return top;
  return BuildLayers({import_order_}, "in import order", cache);
}

Result<std::shared_ptr<const PoolLayer>> ImportPlan::BuildLayers(
    const std::vector<std::vector<std::string>>& layers, std::string key,
    ImportCache& cache) const {
  std::shared_ptr<const PoolLayer> top;
  for (const std::vector<std::string>& own : layers) {
    // The key covers the layers below.
    for (const std::string& path : own)
      key = ProtoDigest(key + ProtoDigest(path) + files_.at(path).source.digest);
    if (auto shared = cache.Find(key)) {
      top = std::move(shared);
      continue;
    }
    auto layer = std::make_unique<PoolLayer>(std::move(top));
    for (const std::string& path : own) KRONIKA_TRY(BuildFile(path, *layer));
    layer->Finish();
    top = cache.Add(key, std::move(layer));
  }
  return top;
}

Status ImportPlan::BuildFile(const std::string& path, PoolLayer& layer) const {
  const File& file = files_.at(path);
  pb::FileDescriptorProto declarations;
  if (file.builtin) declarations = *file.builtin;
  if (file.source.descriptor != nullptr) file.source.descriptor->CopyTo(&declarations);
  declarations.set_name(path);
  layer.option_costs().AddImport(declarations);
  PoolFile built = file.source;
  KRONIKA_ASSIGN(built.descriptor, layer.Build(declarations));
  layer.Add(std::move(built));
  return {};
}

}  // namespace kronika::schema
