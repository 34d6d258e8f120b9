// Changes of a consumer group's records; see consumer_draft.h.
#include "broker/coordinator/group/state/consumer_draft.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kronika::broker {
namespace {

using Kind = ConsumerKey::Kind;

void Add(auto& counts, const auto& key, int by) {
  const auto at = counts.try_emplace(key, 0).first;
  at->second += by;
  if (at->second == 0) counts.erase(at);
}

bool AssignedAlike(const MemberDetails& a, const MemberDetails& b) {
  if (a.topics != b.topics || a.assignor != b.assignor) return false;
  if (!a.streams || !b.streams) return !a.streams && !b.streams;
  return a.streams->process == b.streams->process && a.streams->tags == b.streams->tags;
}

}  // namespace

ConsumerDraft::ConsumerDraft(StoredConsumerGroup stored) : stored_(std::move(stored)) {
  for (const auto& [id, member] : stored_.members) Count(id, *member, 1);
  for (const auto& [id, progress] : stored_.progress) Count(progress, 1);
  if (stored_.head) return;
  stored_.head = StoredConsumerGroup::Head{};
  changed_.insert({Kind::kHead});
}

void ConsumerDraft::Count(const std::string& member, const MemberDetails& details, int by) {
  for (const auto& topic : details.topics) Add(named_topics_, topic, by);
  if (!details.pattern.empty()) Add(named_patterns_, details.pattern, by);
  if (details.classic) classic_ += by;
  if (details.instance && by > 0) instances_[*details.instance] = member;
  if (details.instance && by < 0) instances_.erase(*details.instance);
  if (!details.streams) return;
  auto& siblings = processes_[details.streams->process];
  if (by > 0) siblings.insert(member);
  if (by < 0) siblings.erase(member);
  if (siblings.empty()) processes_.erase(details.streams->process);
}

void ConsumerDraft::Count(const MemberProgress& progress, int by) {
  for (const auto& [partition, epoch] : progress.assigned) Add(holders_, partition, by);
  for (const auto& [partition, epoch] : progress.revoking) Add(holders_, partition, by);
  if (progress.Reached(stored_.target_epoch())) reached_ += by;
}

const std::string* ConsumerDraft::MemberOf(std::string_view instance) const {
  const auto found = instances_.find(instance);
  return found == instances_.end() ? nullptr : &found->second;
}

const std::set<std::string>& ConsumerDraft::SiblingsOf(std::string_view member) const {
  return processes_.at(stored_.Find(member)->streams->process);
}

bool ConsumerDraft::Settled() const {
  return stored_.epoch() == stored_.target_epoch() && reached_ == std::ssize(stored_.members) &&
         named_patterns_.size() == stored_.patterns.size();
}

void ConsumerDraft::SetDetails(const std::string& member, MemberDetails details) {
  auto& slot = stored_.members[member];
  if (slot && *slot == details) return;
  const auto old = slot ? slot : std::make_shared<const MemberDetails>();
  slot = std::make_shared<const MemberDetails>(std::move(details));
  changed_.insert({Kind::kDetails, member});
  Count(member, *old, -1);
  Count(member, *slot, 1);
  DropIfUnused(old->pattern);
  // A pattern that is new to the group raises the epoch when it has been matched.
  const bool matched = slot->pattern.empty() || stored_.patterns.contains(slot->pattern);
  if (!AssignedAlike(*old, *slot) || (old->pattern != slot->pattern && matched)) RaiseEpoch();
}

void ConsumerDraft::DropIfUnused(const std::string& pattern) {
  if (!named_patterns_.contains(pattern) && stored_.patterns.erase(pattern) > 0)
    changed_.insert({Kind::kSources, pattern});
}

void ConsumerDraft::Erase(const std::string& member) {
  Count(member, *stored_.Find(member), -1);
  Count(stored_.ProgressOf(member), -1);
  for (const Kind kind : {Kind::kDetails, Kind::kTarget, Kind::kProgress})
    changed_.insert({kind, member});
  stored_.targets.erase(member);
  stored_.progress.erase(member);
  stored_.members.erase(member);
}

void ConsumerDraft::Remove(const std::string& member) {
  const std::string pattern = stored_.Find(member)->pattern;
  Erase(member);
  DropIfUnused(pattern);
  RaiseEpoch();
  // Nothing is left to assign. Kafka writes no time here either.
  if (stored_.members.empty()) SealTargets(0);
}

void ConsumerDraft::Rename(const std::string& member, const std::string& successor) {
  const auto details = stored_.members.at(member);
  SetTarget(successor, stored_.TargetOf(member));
  SetProgress(successor, stored_.ProgressOf(member));
  Erase(member);
  stored_.members[successor] = details;
  Count(successor, *details, 1);
  changed_.insert({Kind::kDetails, successor});
}

void ConsumerDraft::SetMatches(const std::string& pattern, MatchedTopics matched) {
  if (!named_patterns_.contains(pattern)) return;
  if (stored_.patterns.contains(pattern) && stored_.MatchesOf(pattern) == matched.topics) return;
  stored_.patterns[pattern] = std::move(matched);
  changed_.insert({Kind::kSources, pattern});
  if (!epoch_raised_) RaiseEpoch();
}

void ConsumerDraft::SetTopicsHash(std::int64_t hash) {
  if (std::exchange(stored_.head->topics_hash, hash) != hash && !epoch_raised_) RaiseEpoch();
}

void ConsumerDraft::SetReady(bool ready) {
  if (std::exchange(stored_.head->ready, ready) != ready && !epoch_raised_) RaiseEpoch();
}

void ConsumerDraft::SetTopology(std::shared_ptr<const StreamsTopology> topology) {
  stored_.topology = std::move(topology);
  changed_.insert({Kind::kSources});
}

void ConsumerDraft::RaiseEpoch() {
  ++stored_.head->epoch;
  epoch_raised_ = true;
  changed_.insert({Kind::kHead});
}

void ConsumerDraft::SetProgress(const std::string& member, MemberProgress progress) {
  MemberProgress& slot = stored_.progress[member];
  Count(slot, -1);
  slot = std::move(progress);
  Count(slot, 1);
  changed_.insert({Kind::kProgress, member});
}

void ConsumerDraft::SetTarget(const std::string& member, Assignment target) {
  const auto [slot, added] = stored_.targets.try_emplace(member);
  if (!added && slot->second == target) return;
  slot->second = std::move(target);
  changed_.insert({Kind::kTarget, member});
}

void ConsumerDraft::SealTargets(std::int64_t wall_ms) {
  stored_.target_head = StoredConsumerGroup::TargetHead{stored_.epoch(), wall_ms};
  reached_ = 0;  // no member has that epoch yet
  changed_.insert({Kind::kTargetHead});
}

void ConsumerDraft::TouchAll() {
  for (const Kind kind : {Kind::kHead, Kind::kTargetHead}) changed_.insert({kind});
  for (const auto& [pattern, matched] : stored_.patterns)
    changed_.insert({Kind::kSources, pattern});
  for (const auto& [id, member] : stored_.members) {
    for (const Kind kind : {Kind::kDetails, Kind::kTarget, Kind::kProgress})
      changed_.insert({kind, id});
  }
}

std::vector<GroupRecord> ConsumerDraft::TakeRecords(std::string_view name, RecordMaker make) {
  std::vector<GroupRecord> out, values;
  for (const ConsumerKey& key : std::exchange(changed_, {})) {
    GroupRecord record = make(name, stored_, key);
    auto& part = record.value ? values : out;
    part.push_back(std::move(record));
  }
  std::ranges::reverse(out);
  std::ranges::move(values, std::back_inserter(out));
  epoch_raised_ = false;
  return out;
}

}  // namespace kronika::broker
