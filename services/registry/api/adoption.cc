// Taking over the topic _schemas from another registry, for `kronika schema adopt`; see call.h.
#include <fmt/format.h>

#include <map>
#include <ranges>
#include <set>

#include "metadata/configs/schemas_topic.h"
#include "metadata/image/image.h"
#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

using metadata::SchemasTopicState;

// What this registry could not serve as the other one did.
class AdoptionProblems {
 public:
  void Add(const VersionKey& key, std::optional<std::int32_t> id, std::string message) {
    constexpr std::size_t kListedMax = 100;
    if (++count_ > kListedMax) return;
    Json problem = Json::Object();
    if (!key.subject.empty()) problem.Set("subject", Json::String(key.subject));
    if (key.version > 0) problem.Set("version", Json::Integer(key.version));
    if (id) problem.Set("id", Json::Integer(*id));
    listed_.Append(problem.Set("message", Json::String(std::move(message))));
  }
  std::size_t count() const { return count_; }
  const Json& listed() const { return listed_; }

 private:
  std::size_t count_ = 0;
  Json listed_ = Json::Array();
};

ApiResult<AdoptionProblems> FindAdoptionProblems(Call& call) {
  AdoptionProblems out;
  for (const auto& [offset, what] : call.state.UnreadableRecords()) {
    out.Add(what.key.value_or(VersionKey{}), what.id,
            fmt::format("the record at offset {} is not served: {}", offset, what.reason));
  }
  std::map<std::string, std::string> configs;
  call.state.ForEachConfig([&](const std::string& subject, const Json& config) {
    if (std::string why = WhyUnsupported(config); !why.empty()) configs[subject] = std::move(why);
  });
  for (const auto& [subject, why] : configs) out.Add({subject, 0}, {}, "in the config, " + why);
  std::set<ContextId> checked;
  for (const std::string_view name : call.state.SubjectNames(schema::kAnyContext, Showing::kAll)) {
    const auto versions = call.state.FindSubject(name)->List(Showing::kAll);
    for (const Version* each : std::views::reverse(versions)) {
      if (!checked.insert(each->schema()).second) continue;
      if (call.out_of_time())
        return Reject(Code::kTimedOut,
                      "Checking all schemas took too long; retry on an idle broker");
      if (const auto parsed = call.parsed.Stored(call.state, each->schema()); !parsed)
        out.Add({std::string(name), each->number}, each->id, parsed.error().text);
    }
  }
  return out;
}

Response ReportAdoption(Call& call, bool adopts) {
  const auto topic = call.image.FindTopic(metadata::kSchemasTopic);
  if (!topic) {
    return Reject(
        Code::kNoSuchPath,
        "There is no topic _schemas to adopt; the registry creates it at its first write");
  }
  const SchemasTopicState state = metadata::StateOfSchemasTopic(call.image);
  if (adopts && (state == SchemasTopicState::kMirrored || state == SchemasTopicState::kRestoring)) {
    return Reject(Code::kUnprocessable,
                  "The topic _schemas is still being mirrored or restored; finish that first");
  }
  if (topic->partitions.size() != 1) {
    return Reject(
        Code::kUnprocessable,
        fmt::format("The topic _schemas has {} partitions, and a registry needs exactly 1",
                    topic->partitions.size()));
  }
  KRONIKA_ASSIGN(const AdoptionProblems problems, FindAdoptionProblems(call));
  const bool ours = state == SchemasTopicState::kWritable;
  call.adopts_topic = adopts && !ours && (problems.count() == 0 || call.query.Flag("force"));
  const auto count = [](std::size_t n) { return Json::Integer(static_cast<std::int64_t>(n)); };
  return Json::Object({{"adopted", Json::Bool(ours || call.adopts_topic)},
                       {"subjects", count(call.state.subject_count())},
                       {"schemas", count(call.state.schema_count())},
                       {"ignoredRecords", count(call.state.ignored_count())},
                       {"problemCount", count(problems.count())},
                       {"problems", problems.listed()}});
}

}  // namespace

Response PreviewAdoption(Call& call) {
  return ReportAdoption(call, false);
}

Response Adopt(Call& call) {
  return ReportAdoption(call, true);
}

}  // namespace kronika::registry
