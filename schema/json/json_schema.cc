// See json_schema.h.
#include "schema/json/json_schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <mutex>
#include <set>

#include "base/buffer.h"
#include "base/text/parse_number.h"
#include "base/text/split.h"
#include "base/text/utf8.h"
#include "schema/json/node_builder.h"
#include "schema/json/payload_validator.h"
#include "schema/json/subset_prover.h"
#include "schema/json_document.h"
#include "schema/json_writer.h"

namespace kronika::schema {
namespace {

constexpr std::size_t kDocumentsBytesMax = 4 * kSchemaBytesMax;
// A payload becomes a document in memory.
constexpr JsonLimits kPayloadLimits{.bytes_max = std::size_t{4} << 20};

// As Java's BigDecimal prints it: all digits are kept, and there is an exponent only if the number
// is below 1e-6 or would need zeros before the point.
std::string SpellAsBigDecimal(const Json& number) {
  std::string_view text = number.text();
  const bool negative = text.starts_with('-');
  const std::size_t e = std::min(text.find_first_of("eE"), text.size());
  std::string_view given_exponent = e < text.size() ? text.substr(e + 1) : "0";
  if (given_exponent.starts_with('+')) given_exponent.remove_prefix(1);
  const auto exponent = ParseWhole<std::int32_t>(given_exponent);
  if (!exponent) return std::string(text);
  text = text.substr(0, e).substr(negative ? 1 : 0);
  std::string digits(TakePart(text, '.'));
  digits += text;
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
  const std::string_view sign = negative && digits != "0" ? "-" : "";
  const std::int64_t scale = std::ssize(text) - *exponent;
  const std::int64_t before_point = std::ssize(digits) - scale;
  if (scale < 0 || before_point < -5) {
    if (digits.size() > 1) digits.insert(1, ".");
    return fmt::format("{}{}E{:+}", sign, digits, before_point - 1);
  }
  if (before_point <= 0) digits.insert(0, static_cast<std::size_t>(1 - before_point), '0');
  if (scale > 0) digits.insert(digits.size() - static_cast<std::size_t>(scale), ".");
  return fmt::format("{}{}", sign, digits);
}

class JsonSchema final : public Schema {
 public:
  JsonSchema(Json document, std::span<const Reference> references)
      : document_(std::move(document)),
        canonical_text_(CompactJson(RespellReals(document_, SpellAsBigDecimal))),
        is_respelled_(canonical_text_ != CompactJson(document_)),
        references_(references.begin(), references.end()) {}

  // Nodes take several times the memory of the text, so they are built for each use.
  Result<json::Nodes> BuildNodes(Origin origin) const {
    json::RefResolver resolver;
    KRONIKA_ASSIGN(const json::Located root, resolver.AddDocument(document_, "", nullptr));
    std::deque<std::pair<const JsonSchema*, const json::Resource*>> importers = {
        {this, root.resource}};
    std::set<std::pair<std::string_view, std::string_view>> added;
    std::size_t bytes = canonical_text_.size();
    for (; !importers.empty(); importers.pop_front()) {
      const auto [importer, resource] = importers.front();
      for (const Reference& reference : importer->references_) {
        const auto& target = static_cast<const JsonSchema&>(*reference.schema);
        if (!added.emplace(reference.name, target.canonical_text_).second) continue;
        bytes += reference.name.size() + target.canonical_text_.size();
        if (bytes > kDocumentsBytesMax) {
          return Fail(ErrorCode::kInvalidArgument,
                      fmt::format("the schema and its references have more than {} bytes",
                                  kDocumentsBytesMax));
        }
        KRONIKA_ASSIGN(const json::Located place,
                       resolver.AddDocument(target.document_, reference.name, resource));
        importers.emplace_back(&target, place.resource);
      }
    }
    return json::BuildNodes(root, resolver, origin);
  }

  Format format() const override { return Format::kJson; }
  const std::string& canonical_text() const override { return canonical_text_; }
  std::string NormalizedText() const override {
    return CompactJson(SortMembers(RespellReals(document_, SpellAsBigDecimal)));
  }
  std::optional<std::string> TextAsSpelled(Normalization normalization) const override {
    if (!is_respelled_) return std::nullopt;
    return CompactJson(normalization == Normalization::kNone ? document_ : SortMembers(document_));
  }

  Likeness LikenessOf(const Schema& stored, Normalization normalization) const override {
    if (canonical_text_.size() != stored.canonical_text().size() ||
        Schema::LikenessOf(stored, normalization) == Likeness::kDifferent)
      return Likeness::kDifferent;
    const bool identical = TextAsSpelled(normalization) == stored.TextAsSpelled(normalization);
    return identical ? Likeness::kIdentical : Likeness::kSame;
  }

  Result<std::vector<Incompatibility>> CheckReads(const Schema& writer,
                                                  Policy policy) const override {
    KRONIKA_ASSIGN(const json::Nodes accepted, BuildNodes(Origin::kStored));
    KRONIKA_ASSIGN(const json::Nodes sent,
                   static_cast<const JsonSchema&>(writer).BuildNodes(Origin::kStored));
    json::SubsetProver prover(policy);
    const json::Findings found = prover.Check(prover.ValuesOf(&sent.front()), &accepted.front());
    if (prover.workspace().budget.exhausted()) {
      return Fail(ErrorCode::kBusy,
                  "the schemas are too complex to compare; simplify their unions, or set the "
                  "subject's compatibility to NONE");
    }
    std::vector<Incompatibility> out;
    for (const auto& finding : found.list())
      out.push_back({finding->rule, ToUtf8(PathOf(*finding->where)), ToUtf8(finding->description)});
    return out;
  }

  Result<std::string> RecordName(std::span<const std::byte>) const override {
    if (const Json& title = document_["title"]; title.is_string()) return std::string(title.text());
    return Fail(ErrorCode::kInvalidArgument, "the JSON Schema has no title");
  }

  std::size_t PrepareValidation() const override {
    std::call_once(validator_compiled_, [&] { validator_ = CompileValidator(); });
    return *validator_ ? (*validator_)->bytes() : 0;
  }

  Status Validate(std::span<const std::byte> payload) const override {
    KRONIKA_TRY(ParseValid(AsText(payload)));
    return {};
  }

  Result<std::string> PayloadToJson(std::span<const std::byte> payload) const override {
    KRONIKA_ASSIGN(const Json value, ParseJson(AsText(payload), kPayloadLimits));
    return CompactJson(value);
  }

  Result<std::string> JsonToPayload(std::string_view text, std::string_view) const override {
    KRONIKA_ASSIGN(const Json value, ParseValid(text));
    return CompactJson(value);
  }

 private:
  Result<json::PayloadValidator> CompileValidator() const {
    // As a new schema, since a stored one's malformed keywords would be ignored.
    const auto nodes = BuildNodes(Origin::kNew);
    auto validator =
        nodes ? json::PayloadValidator::Compile(*nodes) : std::unexpected(nodes.error());
    if (validator) return validator;
    return Fail(ErrorCode::kUnsupported,
                "no value can be validated with this JSON Schema: " + validator.error().text);
  }

  Result<Json> ParseValid(std::string_view text) const {
    PrepareValidation();
    KRONIKA_TRY(*validator_);
    KRONIKA_ASSIGN(Json value, ParseJson(text, kPayloadLimits));
    KRONIKA_TRY((*validator_)->Validate(value, text.size()));
    return value;
  }

  const Json document_;
  const std::string canonical_text_;
  const bool is_respelled_;  // the canonical text has other digits than the document
  const std::vector<Reference> references_;
  mutable std::once_flag validator_compiled_;
  mutable std::optional<Result<json::PayloadValidator>> validator_;
};

}  // namespace

Result<std::shared_ptr<const Schema>> ParseJsonSchema(const Source& source) {
  KRONIKA_ASSIGN(Json document, ParseJson(source.text));
  auto schema = std::make_shared<const JsonSchema>(std::move(document), source.references);
  if (source.origin == Origin::kNew) KRONIKA_TRY(schema->BuildNodes(Origin::kNew));
  return schema;
}

}  // namespace kronika::schema
