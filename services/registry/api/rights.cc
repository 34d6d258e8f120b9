// See rights.h.
#include "services/registry/api/rights.h"

#include <fmt/format.h>

#include <set>

#include "metadata/image/rights.h"

namespace kronika::registry {
namespace {

using metadata::Operation;

metadata::Resource ResourceOf(std::string_view subject) {
  if (schema::WithoutContext(subject).empty()) return metadata::kClusterResource;
  return {metadata::ResourceType::kTopic, TopicOfSubject(subject)};
}

}  // namespace

std::string_view TopicOfSubject(std::string_view subject) {
  subject = schema::WithoutContext(subject);
  for (const std::string_view suffix : {"-key", "-value"}) {
    if (subject.size() > suffix.size() && subject.ends_with(suffix))
      return subject.substr(0, subject.size() - suffix.size());
  }
  return subject;
}

bool IsReadableThroughUses(const State& state, const ContextId& id,
                           const std::function<bool(std::string_view subject)>& may_read) {
  std::set<ContextId> seen{id};
  std::vector<ContextId> open{id};
  bool found = false;
  while (!open.empty() && !found) {
    const StoredSchema& stored = *state.FindId(open.back());
    open.pop_back();
    stored.uses.ForEach([&](const VersionKey& use, bool) {
      found = found || may_read(use.subject);
      const IdSet* referrers = found ? nullptr : state.FindReferrers(use);
      if (referrers == nullptr) return;
      referrers->ForEach([&](const ContextId& referrer, bool) {
        if (seen.insert(referrer).second) open.push_back(referrer);
      });
    });
  }
  return found;
}

bool Rights::MayReadSettingsOfContexts() const {
  return image_.rights != metadata::RightsMode::kEnforce || Has(Operation::kDescribeConfigs, "");
}

bool Rights::MayRead(std::string_view subject) const {
  return image_.rights != metadata::RightsMode::kEnforce || HasRead(subject);
}

ApiStatus Rights::Require(Operation operation, std::string_view subject) {
  if (Has(operation, subject)) return {};
  return Deny(operation, subject, "");
}

ApiStatus Rights::RequireRead(std::string_view subject) {
  if (HasRead(subject)) return {};
  return Deny(Operation::kRead, subject, "");
}

ApiStatus Rights::RequireReadOfSettings(std::string_view subject) {
  if (!schema::WithoutContext(subject).empty() && HasRead(subject)) return {};
  return Require(Operation::kDescribeConfigs, subject);
}

ApiStatus Rights::RequireRead(const VersionKey& key) {
  if (HasRead(key.subject)) return {};
  const Version* version = state_.FindVersion(key);
  const bool referenced = version != nullptr && state_.FindReferrers(key) != nullptr;
  if (referenced && HasReadThroughUses(version->schema())) return {};
  return Deny(Operation::kRead, key.subject, "");
}

ApiStatus Rights::RequireReadOfId(const ContextId& id) {
  if (unrestricted() || HasReadThroughUses(id)) return {};
  std::string_view subject;
  state_.FindId(id)->uses.ForEach([&](const VersionKey& use, bool) { subject = use.subject; });
  // The caller is not told which subjects exist.
  return Deny(Operation::kRead, subject, fmt::format("any topic that uses schema {}", id.id));
}

bool Rights::unrestricted() const {
  return caller_.super_user || image_.rights == metadata::RightsMode::kOff;
}

bool Rights::Has(Operation operation, std::string_view subject) const {
  return unrestricted() || HasRight(image_, caller_, operation, ResourceOf(subject));
}

bool Rights::HasRead(std::string_view subject) const {
  return Has(Operation::kRead, subject) || Has(Operation::kWrite, subject);
}

bool Rights::HasReadThroughUses(const ContextId& id) const {
  return IsReadableThroughUses(state_, id, std::bind_front(&Rights::HasRead, this));
}

ApiStatus Rights::Deny(Operation operation, std::string_view subject, std::string what) {
  const metadata::Resource resource = ResourceOf(subject);
  const bool enforced = image_.rights == metadata::RightsMode::kEnforce;
  denial_ = {operation, resource.type, std::string(resource.name), enforced};
  if (!enforced) return {};
  const bool is_topic = resource.type == metadata::ResourceType::kTopic;
  if (what.empty()) what = is_topic ? fmt::format("topic '{}'", resource.name) : "the cluster";
  return Reject(Code::kForbidden,
                fmt::format("{} is not authorized for {} on {}; grant it with `kronika acl add`",
                            caller_.principal, NameOf(operation), what));
}

}  // namespace kronika::registry
