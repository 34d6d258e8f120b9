// See candidate.h.
#include "services/registry/api/candidate.h"

#include <fmt/format.h>

#include <algorithm>

#include "schema/json_writer.h"
#include "schema/protobuf/protobuf_schema.h"

namespace kronika::registry {
namespace {

// Of the metadata and the rule set together, as JSON.
constexpr std::size_t kAnnotationBytesMax = 256 << 10;
constexpr std::size_t kIncompatibilitiesMax = 20;

std::unexpected<ApiError> InvalidSchema(std::string_view why) {
  return Reject(Code::kInvalidSchema, fmt::format("Invalid schema: {}", why));
}

ApiStatus CheckSize(const Content& content) {
  if (content.text.size() > schema::kSchemaBytesMax) {
    return Reject(Code::kTooLarge,
                  fmt::format("The schema has {} bytes, and the limit is {}; split it and use "
                              "references",
                              content.text.size(), schema::kSchemaBytesMax));
  }
  if (CompactJson(content.metadata).size() + CompactJson(content.rule_set).size() <=
      kAnnotationBytesMax)
    return {};
  return Reject(Code::kTooLarge, fmt::format("The metadata and the rule set are larger than {} KiB",
                                             kAnnotationBytesMax >> 10));
}

bool SameAnnotations(const Content& wanted, const Content& stored) {
  const bool numbered = IsNumbered(wanted);
  const auto comparable = [&](const Content& each) {
    return DigestOf(
        {.metadata = numbered ? each.metadata : WithProperty(each.metadata, kVersionProperty, ""),
         .rule_set = HasRules(each.rule_set) ? each.rule_set : Json()});
  };
  const auto is_plain = [](const Content& each) {
    return each.metadata.is_null() && each.rule_set.is_null();
  };
  return (is_plain(wanted) && is_plain(stored)) || comparable(wanted) == comparable(stored);
}

}  // namespace

bool IsNumbered(const Content& content) {
  return content.metadata["properties"][kVersionProperty].is_string();
}

Candidate::Candidate(Call& call, Content given)
    : call_(&call),
      config_(ConfigInForce(call.state, call.subject)),
      normalize_(call.query.Flag("normalize") || config_["normalize"].is_true()),
      given_(std::move(given)) {}

ApiResult<Candidate> Candidate::Read(Call& call) {
  auto content = ReadContent(call.body);
  if (!content) return InvalidSchema(content.error().text);
  KRONIKA_TRY(CheckSize(*content));
  const Subject* subject = call.state.FindSubject(call.subject);
  const Version* latest = subject != nullptr ? subject->Latest(Showing::kLive) : nullptr;
  if (content->text.find_first_not_of(" \t\r\n") == std::string::npos) {
    // Without a text, a request gives the latest schema other metadata.
    if (latest == nullptr || (content->metadata.is_null() && content->rule_set.is_null()))
      return InvalidSchema("'schema' is missing or empty");
    content->type = latest->content->type;
    content->text = latest->content->text;
    content->references = latest->content->references;
  }
  content->context = call.context();
  Candidate out(call, std::move(*content));
  KRONIKA_TRY(out.ResolveReferences());
  auto parsed = call.parsed.Parse(call.state, out.given_, schema::Origin::kStored);
  if (!parsed) return InvalidSchema(parsed.error().text);
  out.parsed_ = std::move(*parsed);
  out.Complete(latest);
  return out;
}

ApiStatus Candidate::ResolveReferences() {
  if (given_.references.size() > kReferencesMax)
    return InvalidSchema(fmt::format("it has more than {} references", kReferencesMax));
  for (auto& [name, target] : given_.references) {
    const std::string qualified = given_.Qualified(target).subject;
    if (schema::WithoutContext(qualified).empty())
      return InvalidSchema(fmt::format("reference '{}' needs a subject", name));
    if (given_.context.empty()) target.subject = qualified;
    const Subject* subject = call_->state.FindSubject(qualified);
    const Version* latest = subject != nullptr ? subject->Latest(Showing::kLive) : nullptr;
    if (target.version == kLatestVersion && latest != nullptr) target.version = latest->number;
    // A reference makes its target readable through this subject.
    KRONIKA_TRY(call_->rights.RequireRead(VersionKey{qualified, target.version}));
  }
  return {};
}

void Candidate::Complete(const Version* latest) {
  completed_ = {.type = given_.type,
                .text = parsed_->TextToStore(normalization()),
                .references = given_.references,
                .metadata = given_.metadata,
                .rule_set = given_.rule_set,
                .context = given_.context};
  if (auto& references = completed_.references; normalize_) {
    std::ranges::sort(references, {}, &SchemaReference::name);
    references.erase(std::ranges::unique(references).begin(), references.end());
  }
  if (latest != nullptr && given_.metadata.is_null() && !latest->content->metadata.is_null())
    completed_.metadata = WithProperty(latest->content->metadata, kVersionProperty, "");
  if (latest != nullptr && given_.rule_set.is_null())
    completed_.rule_set = latest->content->rule_set;
  if (!HasRules(completed_.rule_set)) completed_.rule_set = {};
  completed_.metadata = MergeMetadata(
      MergeMetadata(config_["defaultMetadata"], completed_.metadata), config_["overrideMetadata"]);
}

bool Candidate::HasSameReferences(const Content& stored) const {
  return stored.references == given_.references ||
         (normalize_ && (std::ranges::is_permutation(stored.references, given_.references) ||
                         stored.references == completed_.references));
}

bool Candidate::HasSameAnnotations(const Version& version) const {
  return SameAnnotations(given_, *version.content) || SameAnnotations(completed_, *version.content);
}

schema::Normalization Candidate::normalization() const {
  if (call_->query.Flag("normalize")) return schema::Normalization::kByClient;
  return normalize_ ? schema::Normalization::kByConfig : schema::Normalization::kNone;
}

ApiResult<const Version*> Candidate::FindAmong(const std::vector<const Version*>& versions,
                                               schema::Likeness least) const {
  const auto find_where = [&](const auto& matches) {
    std::vector<const Version*> chosen;
    for (const Version* each : versions) {
      if (each->content->type == given_.type && matches(*each)) chosen.push_back(each);
    }
    return FindBest(chosen, least);
  };
  KRONIKA_ASSIGN(const Version* found,
                 find_where([&](const Version& each) { return HasSameAnnotations(each); }));
  if (found == nullptr && IsNumbered(given_)) {
    // A version that does not repeat its number has it all the same.
    return find_where([&](const Version& each) {
      const Json numbered =
          WithProperty(each.content->metadata, kVersionProperty, std::to_string(each.number));
      return !IsNumbered(*each.content) &&
             SameAnnotations(given_, {.metadata = numbered, .rule_set = each.content->rule_set});
    });
  }
  if (found == nullptr || IsNumbered(given_) || !IsNumbered(*found->content)) return found;
  // It may be only a numbered copy of the version that is meant.
  KRONIKA_ASSIGN(const Version* original, find_where([&](const Version& each) {
                   return !IsNumbered(*each.content) &&
                          each.content->text == found->content->text &&
                          each.content->references == found->content->references &&
                          SameAnnotations(*each.content, *found->content);
                 }));
  return original != nullptr ? original : found;
}

ApiResult<const Version*> Candidate::FindBest(const std::vector<const Version*>& versions,
                                              schema::Likeness least) const {
  const std::string text = parsed_->TextAsSpelled(normalization()).value_or(completed_.text);
  const bool is_whole = !schema::LosesProtobufOptions(*parsed_);
  for (const Version* each : versions) {
    const Content& stored = *each->content;
    if (((is_whole && stored.text == text) || stored.text == given_.text) &&
        HasSameReferences(stored))
      return each;
  }
  // Another registry, or another release, may have printed the same schema differently.
  const Version* best = nullptr;
  auto best_likeness = schema::Likeness::kDifferent;
  for (const Version* each : versions) {
    // Java's Avro serializer sends no references, because its classes have those types written out.
    const bool written_out = !HasSameReferences(*each->content);
    if (written_out && !given_.references.empty()) continue;
    KRONIKA_TRY(CheckTime());
    const auto stored = call_->parsed.Stored(call_->state, each->schema());
    if (!stored) continue;
    schema::Likeness likeness = parsed_->LikenessOf(**stored, normalization());
    if (written_out) likeness = std::min(likeness, schema::Likeness::kEquivalent);
    if (likeness == schema::Likeness::kIdentical) return each;
    if (likeness < least || likeness <= best_likeness) continue;
    best = each;
    best_likeness = likeness;
  }
  return best;
}

ApiStatus Candidate::CheckAsNew() const {
  KRONIKA_TRY(CheckSize(completed_));
  for (const auto& [name, target] : given_.references) {
    if (!call_->state.FindVersion(given_.Qualified(target))->deleted) continue;
    return InvalidSchema(
        fmt::format("reference '{}' names {}, which is deleted", name, Describe(target)));
  }
  // A text that has lost an option would get the id of another schema.
  if (config_["validateNewSchemas"] == Json::Bool(false) && !schema::LosesProtobufOptions(*parsed_))
    return {};
  const auto strict = call_->parsed.Parse(call_->state, given_, schema::Origin::kNew);
  if (!strict) return InvalidSchema(strict.error().text);
  return {};
}

ApiResult<std::vector<std::string>> Candidate::Incompatibilities(
    std::vector<const Version*> versions) const {
  const std::string_view level = config_["compatibilityLevel"].text();
  if (level == "NONE") versions.clear();
  if (const std::string_view group = config_["compatibilityGroup"].text(); !group.empty()) {
    std::erase_if(versions, [&](const Version* each) {
      return each->content->metadata["properties"][group] !=
             completed_.metadata["properties"][group];
    });
  }
  if (!level.ends_with("_TRANSITIVE") && versions.size() > 1) versions.resize(1);
  for (const Version* each : versions) {
    KRONIKA_TRY(CheckTime());
    auto reasons = CompareWith(*each, level);
    if (!reasons || !reasons->empty()) return reasons;
  }
  return std::vector<std::string>();
}

ApiResult<std::vector<std::string>> Candidate::CompareWith(const Version& version,
                                                           std::string_view level) const {
  std::vector<std::string> out;
  if (version.content->type != given_.type) {
    out.push_back(fmt::format("SCHEMA_TYPE_CHANGED: version {} is {}, and the new schema is {}",
                              version.number, version.content->type, given_.type));
    return out;
  }
  const auto cannot_compare = [&](const Error& why) {
    return Reject(Code::kInvalidSchema,
                  fmt::format("The schema cannot be compared with version {}: {}. To register it "
                              "unchecked, set the subject's compatibility to NONE",
                              version.number, why.text));
  };
  const auto old = call_->parsed.Stored(call_->state, version.schema());
  if (!old) return cannot_compare(old.error());
  const auto policy = config_["compatibilityPolicy"].text() == "LENIENT" ? schema::Policy::kLenient
                                                                         : schema::Policy::kStrict;
  for (const bool backward : {true, false}) {
    if (level.starts_with(backward ? "FORWARD" : "BACKWARD")) continue;
    const auto found =
        backward ? parsed_->CheckReads(**old, policy) : (*old)->CheckReads(*parsed_, policy);
    if (!found) return cannot_compare(found.error());
    const std::string who =
        backward ? fmt::format("the new schema cannot read version {}", version.number)
                 : fmt::format("version {} cannot read the new schema", version.number);
    for (const auto& [rule, path, description] : *found) {
      if (out.size() == kIncompatibilitiesMax) break;
      out.push_back(
          fmt::format("{}{}{}: {} ({})", rule, path.empty() ? "" : " at ", path, description, who));
    }
  }
  return out;
}

ApiStatus Candidate::CheckTime() const {
  if (!call_->out_of_time()) return {};
  return Reject(Code::kTimedOut,
                fmt::format("Comparing the schema with the versions of subject '{}' took too long; "
                            "retry, or delete old versions",
                            call_->subject));
}

}  // namespace kronika::registry
