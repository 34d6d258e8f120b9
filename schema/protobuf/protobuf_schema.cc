// See protobuf_schema.h.
#include "schema/protobuf/protobuf_schema.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/buffer.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "schema/protobuf/declarations.h"
#include "schema/protobuf/file_comparison.h"
#include "schema/protobuf/file_identity.h"
#include "schema/protobuf/file_pool.h"
#include "schema/protobuf/file_reader.h"
#include "schema/protobuf/json_mapping.h"
#include "schema/protobuf/raw_options.h"
#include "schema/protobuf/stand_in_names.h"

namespace kronika::schema {
namespace {

constexpr std::string_view kFirstMessage("\0", 1);  // as message indexes

// Each costs a pass over the payload.
constexpr std::size_t kCandidatesMax = 32;

using MessageTypes = std::vector<const pb::Descriptor*>;

// If the bytes fit none, the first one is returned, so that its check names the fault.
MessageTypes BestFits(const PayloadChecker& checker, const MessageTypes& candidates,
                      std::string_view bytes) {
  MessageTypes best;
  auto best_fit = PayloadChecker::Fit::kWithUnknownFields;
  for (const pb::Descriptor* type : candidates) {
    const PayloadChecker::Fit fit = checker.FitOf(*type, bytes);
    if (fit < best_fit) continue;
    if (std::exchange(best_fit, fit) < fit) best.clear();
    best.push_back(type);
  }
  return best.empty() ? MessageTypes{candidates.front()} : best;
}

std::unexpected<Error> Ambiguity(const MessageTypes& types) {
  return Fail(ErrorCode::kInvalidArgument,
              RealNames(fmt::format("the message type is ambiguous: it can be {} or {}, because "
                                    "producers count the map or group before them differently; "
                                    "soft-delete this version, and register its source file",
                                    types[0]->full_name(), types[1]->full_name())));
}

// Confluent's clients take the messages of a file that only re-exports another from that one.
std::optional<MessageIndexes> ReexportedMessages(const pb::FileDescriptor& file) {
  const int declarations = file.message_type_count() + file.enum_type_count() +
                           file.extension_count() + file.service_count();
  if (declarations > 0 || file.dependency_count() != 1 || file.public_dependency_count() != 1)
    return std::nullopt;
  return MessageIndexes(*file.dependency(0), {});
}

// A client could not build a descriptor that names a file which it cannot fetch.
void RemoveMissingImports(pb::FileDescriptorProto& file, const FilePool& pool) {
  std::set<std::string_view> missing;
  for (const PoolFile* import : pool.Imports()) {
    if (import->is_missing) missing.insert(import->descriptor->name());
  }
  for (int at = file.dependency_size() - 1; at >= 0; --at) {
    if (!missing.contains(file.dependency(at))) continue;
    file.mutable_dependency()->DeleteSubrange(at, 1);
    for (auto* list : {file.mutable_public_dependency(), file.mutable_weak_dependency()}) {
      list->erase(std::remove(list->begin(), list->end(), at), list->end());
      for (int& index : *list) index -= index > at ? 1 : 0;
    }
  }
}

// A descriptor's options have no names, so they would be lost without the file that declares them.
Status CheckImportsOfDescriptor(const FilePool& pool) {
  for (const PoolFile* import : pool.Imports()) {
    for (int i = 0; import->is_missing && i < pool.file().dependency_count(); ++i) {
      if (pool.file().dependency(i) != import->descriptor) continue;
      return Fail(ErrorCode::kInvalidArgument,
                  ToUtf8(fmt::format("the import \"{:.200}\" is not built in; register it, and add "
                                     "a reference with this name",
                                     import->descriptor->name())));
    }
  }
  return {};
}

class ProtobufSchema final : public Schema {
 public:
  ProtobufSchema(FilePool pool, const ProtoForm& form, std::string_view text, bool shares_imports)
      : pool_(std::move(pool)),
        identity_(pool_.file(), form, text),
        reexported_(ReexportedMessages(pool_.file())),
        shares_imports_(shares_imports) {
    for (const PoolFile* import : pool_.Imports()) import_bytes_ += import->bytes;
    std::string_view first = kFirstMessage;
    if (const auto type = indexes().Take(first, identity_.numbering()))
      first_message_.emplace(pool_.checker(), **type);
  }

  static const ProtobufSchema& Of(const Schema& schema) {
    return static_cast<const ProtobufSchema&>(schema);
  }
  const FilePool& pool() const { return pool_; }

  Format format() const override { return Format::kProtobuf; }
  const std::string& canonical_text() const override { return identity_.canonical_text(); }

  std::size_t LoadedBytes() const override {
    return canonical_text().size() + pool_.root().bytes + import_bytes_;
  }
  std::size_t SharedBytes() const override { return shares_imports_ ? import_bytes_ : 0; }

  std::string NormalizedText() const override { return TextToStore(Normalization::kByConfig); }
  std::string TextToStore(Normalization normalization) const override {
    return identity_.TextToStore(normalization);
  }
  Likeness LikenessOf(const Schema& stored, Normalization normalization) const override {
    const Likeness likeness = identity_.LikenessOf(Of(stored).identity_, normalization);
    // Equal texts can mean different types, if only one has a reference for a built-in file.
    if (likeness == Likeness::kDifferent || ImportedMembers() != Of(stored).ImportedMembers())
      return Likeness::kDifferent;
    const bool is_whole = !pool_.loses_options() && !Of(stored).pool_.loses_options();
    return is_whole ? likeness : Likeness::kApproximate;
  }

  std::optional<std::string> SerializedText() const override {
    const pb::LogSilencer silencer;
    pb::FileDescriptorProto file;
    pool_.file().CopyTo(&file);
    pool_.file().CopyJsonNameTo(&file);
    identity_.indexes().Renumber(file, identity_.numbering());
    RemoveMissingImports(file, pool_);
    RemoveRawOptions(file);
    PutRealNames(file);
    return ToBase64(file.SerializePartialAsString());
  }

  Result<std::vector<Incompatibility>> CheckReads(const Schema& writer, Policy) const override {
    return CompareProtoFiles({.reader = pool_.file(), .writer = Of(writer).pool_.file()});
  }

  Result<std::string> RecordName(std::span<const std::byte> payload) const override {
    std::string_view bytes = AsText(payload);
    KRONIKA_ASSIGN(const pb::Descriptor* type, TakeMessageType(bytes));
    return RealNames(type->full_name());
  }

  Status Validate(std::span<const std::byte> payload) const override {
    std::string_view bytes = AsText(payload);
    if (first_message_ && bytes.starts_with(kFirstMessage) &&
        first_message_->Accepts(bytes.substr(kFirstMessage.size())))
      return {};
    KRONIKA_ASSIGN(const MessageTypes types, TakeBestTypes(bytes));
    KRONIKA_TRY(pool_.checker().Check(*types.front(), bytes, PayloadChecker::AnyValues::kBytes));
    return {};
  }

  Result<std::string> PayloadToJson(std::span<const std::byte> payload) const override {
    std::string_view bytes = AsText(payload);
    KRONIKA_ASSIGN(const pb::Descriptor* type, TakeMessageType(bytes));
    return MessageToJson(pool_, *type, bytes);
  }

  Result<std::string> JsonToPayload(std::string_view json, std::string_view name) const override {
    KRONIKA_ASSIGN(const pb::Descriptor* type, FindMessageType(name));
    KRONIKA_ASSIGN(const std::string bytes, JsonToMessage(pool_, *type, json));
    std::string payload = indexes().Encode(*type, identity_.numbering()) + bytes;
    // What is written must be readable.
    std::string_view written = payload;
    KRONIKA_TRY(TakeMessageType(written));
    return payload;
  }

 private:
  const MessageIndexes& indexes() const { return reexported_ ? *reexported_ : identity_.indexes(); }

  std::set<std::string> ImportedMembers() const {
    return ImportedMembersOf(pool_.file(), indexes().file());
  }

  // The types that fit the data best, among those that its indexes can name. There are several
  // only if the text is ambiguous.
  Result<MessageTypes> TakeBestTypes(std::string_view& payload) const {
    std::string_view rest = payload;
    if (!identity_.is_ambiguous()) {
      auto type = indexes().Take(payload, identity_.numbering());
      if (type) return MessageTypes{*type};
      const auto other = indexes().Take(rest, Numbering::kWithoutMaps);
      if (!other) return std::unexpected(type.error());
      payload = rest;
      return MessageTypes{*other};
    }
    const MessageTypes candidates = indexes().TakeCandidates(payload);
    if (candidates.empty())
      return std::unexpected(indexes().Take(rest, identity_.numbering()).error());
    if (candidates.size() > kCandidatesMax) return Ambiguity(candidates);
    return candidates.size() == 1 ? candidates : BestFits(pool_.checker(), candidates, payload);
  }

  Result<const pb::Descriptor*> TakeMessageType(std::string_view& payload) const {
    KRONIKA_ASSIGN(const MessageTypes types, TakeBestTypes(payload));
    if (types.size() > 1) return Ambiguity(types);
    return types.front();
  }

  // `name` may lack the package.
  Result<const pb::Descriptor*> FindMessageType(std::string_view name) const {
    const pb::FileDescriptor& file = indexes().file();
    if (file.message_type_count() == 0)
      return Fail(ErrorCode::kInvalidArgument, "the schema declares no message");
    if (name.empty()) return file.message_type(0);
    for (const auto& full_name : {std::string(name), fmt::format("{}.{}", file.package(), name)}) {
      const pb::Descriptor* type = file.pool()->FindMessageTypeByName(StandInForName(full_name));
      if (type != nullptr && type->file() == &file && !type->options().map_entry()) return type;
    }
    return Fail(ErrorCode::kInvalidArgument,
                ToUtf8(fmt::format("the schema has no message {:.400}; its first message is {}",
                                   name, RealNames(file.message_type(0)->full_name()))));
  }

  // Most records have this type. With thousands of schemas in use, a search for it would miss the
  // processor's cache at every step.
  std::optional<PayloadChecker::ForType> first_message_;
  const FilePool pool_;
  const FileIdentity identity_;
  const std::optional<MessageIndexes> reexported_;
  const bool shares_imports_;
  std::size_t import_bytes_ = 0;
};

// A reference's own imports are visible too, unless a direct reference has the same name.
std::map<std::string_view, const PoolFile*> ReferencedFiles(const Source& source) {
  std::map<std::string_view, const PoolFile*> files;
  for (const Reference& reference : source.references) {
    const FilePool& pool = ProtobufSchema::Of(*reference.schema).pool();
    files.insert_or_assign(reference.name, &pool.root());
    for (const PoolFile* import : pool.Imports()) {
      if (!import->is_missing) files.emplace(import->descriptor->name(), import);
    }
  }
  return files;
}

}  // namespace

bool LosesProtobufOptions(const Schema& schema) {
  return schema.format() == Format::kProtobuf && ProtobufSchema::Of(schema).pool().loses_options();
}

Result<std::shared_ptr<const Schema>> ParseProtobuf(const Source& source) {
  const pb::LogSilencer silencer;  // the library would write its warnings to standard error
  const auto files = ReferencedFiles(source);
  const auto referenced = [&](const std::string& path) {
    const auto found = files.find(path);
    return found == files.end() ? nullptr : found->second;
  };
  ImportCache own_cache;
  ImportCache& cache = source.imports != nullptr ? *source.imports : own_cache;
  const auto build = [&](std::string_view text) -> Result<std::shared_ptr<const Schema>> {
    auto read = ReadProtoFile(text);
    auto pool = read ? FilePool::Build(*read, referenced, source.origin, cache)
                     : std::unexpected(read.error());
    if (!pool) return Fail(pool.error().code, RealNames(pool.error().text));
    if (!read->form.is_text) KRONIKA_TRY(CheckImportsOfDescriptor(*pool));
    return std::make_shared<const ProtobufSchema>(*std::move(pool), read->form, text,
                                                  source.imports != nullptr);
  };
  // Confluent's registry stores no text for a file that declares nothing.
  const bool is_empty_file = source.text.empty() && source.origin == Origin::kStored;
  KRONIKA_ASSIGN(const auto schema, build(is_empty_file ? ";" : source.text));
  if (source.origin == Origin::kStored) return schema;
  // A registry stores the canonical text, so that is the schema: it must parse, and fit.
  const std::string& text = schema->canonical_text();
  if (text.size() > kSchemaBytesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("with full type names the schema has {} bytes; the limit is {}",
                            text.size(), kSchemaBytesMax));
  }
  auto stored = build(text);
  if (!stored) stored.error().text = "the schema has no valid text form: " + stored.error().text;
  return stored;
}

}  // namespace kronika::schema
