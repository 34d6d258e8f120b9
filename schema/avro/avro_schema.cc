// Joins the parts of this folder behind the Schema interface; see avro_schema.h.
#include "schema/avro/avro_schema.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "schema/avro/compatibility.h"
#include "schema/avro/parser.h"
#include "schema/avro/payload.h"
#include "schema/avro/schema_text.h"

namespace kronika::schema {
namespace {

class AvroSchema final : public Schema {
 public:
  explicit AvroSchema(std::shared_ptr<const avro::TypeGraph> graph)
      : graph_(std::move(graph)),
        canonical_text_(avro::SchemaText(*graph_, avro::TextForm::kCanonical)) {}

  static const std::shared_ptr<const avro::TypeGraph>& GraphOf(const Schema& schema) {
    KRONIKA_CHECK(schema.format() == Format::kAvro);
    return static_cast<const AvroSchema&>(schema).graph_;
  }

  Format format() const override { return Format::kAvro; }
  const std::string& canonical_text() const override { return canonical_text_; }

  // The parser has listed the names of all references.
  std::size_t LoadedBytes() const override {
    constexpr std::size_t kBytesPerName = 8;
    std::size_t bytes = canonical_text_.size();
    for (const avro::TypeGraph* reference : graph_->AllReferences())
      bytes += kBytesPerName * reference->named.size();
    return bytes;
  }
  std::string NormalizedText() const override {
    return avro::SchemaText(*graph_, avro::TextForm::kNormalized);
  }
  Result<std::string> ResolvedText() const override { return avro::ResolvedSchemaText(*graph_); }

  Likeness LikenessOf(const Schema& stored, Normalization normalization) const override {
    const bool normalize = normalization != Normalization::kNone;
    const auto form = normalize ? avro::TextForm::kNormalized : avro::TextForm::kSorted;
    if (!normalize && canonical_text_ == stored.canonical_text()) return Likeness::kIdentical;
    if (!avro::HaveSameText(root(), *GraphOf(stored)->root, form)) return Likeness::kDifferent;
    return normalize ? Likeness::kIdentical : Likeness::kSame;
  }

  Result<std::vector<Incompatibility>> CheckReads(const Schema& writer, Policy) const override {
    return avro::FindIncompatibilities({.reader = root(), .writer = *GraphOf(writer)->root});
  }

  Status Validate(Bytes payload) const override {
    return avro::Validate(root(), payload, avro::Strings::kUtf8);
  }
  Result<std::string> RecordName(Bytes) const override {
    if (root().is_named()) return root().Label();
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the schema's type is {}, which has no name", root().Label()));
  }
  Result<std::string> PayloadToJson(Bytes payload) const override {
    return avro::ToJson(root(), payload);
  }
  Result<std::string> JsonToPayload(std::string_view json, std::string_view) const override {
    return avro::FromJson(root(), json);
  }

 private:
  const avro::Type& root() const { return *graph_->root; }

  const std::shared_ptr<const avro::TypeGraph> graph_;
  const std::string canonical_text_;
};

}  // namespace

Result<std::shared_ptr<const Schema>> ParseAvro(const Source& source) {
  std::vector<std::shared_ptr<const avro::TypeGraph>> references;
  for (const Reference& reference : source.references)
    references.push_back(AvroSchema::GraphOf(*reference.schema));
  KRONIKA_ASSIGN(const auto graph,
                 avro::ParseTypes(source.text, std::move(references), source.origin));
  auto schema = std::make_shared<const AvroSchema>(graph);
  // Moving a definition to its first use makes the text deeper.
  if (graph->uses_names_early) KRONIKA_TRY(CheckJson(schema->canonical_text()));
  // Printing can make numbers longer, and a stored text has to parse again.
  if (source.origin == Origin::kNew && schema->canonical_text().size() > kSchemaBytesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the schema's canonical text has {} bytes; the limit is {}",
                            schema->canonical_text().size(), kSchemaBytesMax));
  }
  return schema;
}

}  // namespace kronika::schema
