// Committed offsets: storing, removing, expiring; and the end of groups.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted.h"
#include "broker/coordinator/group/coordinator.h"

namespace kronika::broker {
namespace {

// Commits share a batch only up to this size: one that is too large is refused for all of them.
constexpr std::size_t kSharedBatchBytesMax = 256 << 10;

// What a sweep counts for looking at a group, and for a proposal.
constexpr std::size_t kGroupAsOffsets = 8;
constexpr std::size_t kProposalAsOffsets = 128;

// No less than its records take in a batch.
std::size_t CommitBytes(const std::string& group, const CommitCall& call) {
  constexpr std::size_t kBesideTexts = 80;
  std::size_t out = 0;
  for (const OffsetToCommit& item : call.offsets)
    out += kBesideTexts + group.size() + item.topic.size() + item.offset.metadata.size();
  return out;
}

std::int64_t ExpireTimestamp(const CommitCall& call, GroupTime now) {
  if (!call.retention_ms || KRONIKA_PLANTED("commit-retention-ignored")) return -1;
  const std::int64_t kept = std::max<std::int64_t>(*call.retention_ms, 0);
  return kept > INT64_MAX - now.wall_ms ? INT64_MAX : now.wall_ms + kept;
}

// The keys of the group's offsets, committed or pending, for whose values `holds` is always true.
// A tombstone removes all values of its key.
template <class Predicate>
std::vector<OffsetKey> KeysWhere(const GroupMap& map, const std::string& group, Predicate holds) {
  std::vector<OffsetKey> out;
  for (const auto& [topic, partitions] : map.OffsetsOf(group)) {
    for (const auto& [partition, offset] : partitions) {
      if (holds(offset) && !map.pending().Has({group, topic, partition}))
        out.push_back({group, topic, partition});
    }
  }
  for (const auto& [key, by_producer] : map.pending().Of(group)) {
    const StoredOffset* committed = map.FindOffset(key);
    bool all = !committed || holds(*committed);
    for (const auto& [producer, pending] : by_producer) all = all && holds(pending.offset);
    if (all) out.push_back(key);
  }
  return out;
}

ForgetOffsets FindOfTopics(const GroupMap& map, const std::string& group,
                           const std::set<Uuid>& topics) {
  const auto is_of_them = [&](const StoredOffset& offset) { return topics.contains(offset.topic); };
  return {.keys = KeysWhere(map, group, is_of_them)};
}

// Tombstones for at most `offsets_max` offsets. The group's own follow only the last of them.
std::vector<GroupRecord> ToTombstones(const GroupMap& map, const std::string& group,
                                      const ForgetOffsets& forget, std::size_t offsets_max) {
  std::vector<GroupRecord> out;
  for (const OffsetKey& key : forget.keys) {
    if (out.size() == offsets_max) return out;
    out.push_back({EncodeKey(key), std::nullopt});
  }
  if (!forget.group_too) return out;
  if (map.FindGroup(group)) out.push_back({EncodeKey(GroupKey{group}), std::nullopt});
  if (const auto* consumers = map.consumers().Find(group))
    std::ranges::move(Tombstones(group, *consumers), std::back_inserter(out));
  return out;
}

}  // namespace

KafkaError Coordinator::CheckCommit(ClassicGroup& group, const CommitCall& call,
                                    GroupTime now) const {
  if (const auto* consumers = applied_.consumers().Find(group.name))
    return CheckConsumerCommit(*consumers, call);
  const MemberRef& from = call.from;
  const bool outside = from.member.empty() && !from.instance;
  if (Absent(group)) return from.generation < 0 ? KafkaError::kNone : KafkaError::kGroupIdNotFound;
  // A consumer that assigns partitions by hand may send an instance id all the same.
  if (from.generation < 0 && group.members.empty()) return KafkaError::kNone;
  // Producers before KIP-447 do not say for which member they commit.
  if (from.generation < 0 && outside)
    return call.transaction ? KafkaError::kNone : KafkaError::kUnknownMemberId;
  if (const KafkaError error = CheckMember(group, from); error != KafkaError::kNone) return error;
  if (from.generation != group.generation) return KafkaError::kIllegalGeneration;
  // A producer does not understand the next error, and its commit is no sign of the member's life.
  if (call.transaction) return KafkaError::kNone;
  if (group.state == GroupState::kCompleting) return KafkaError::kRebalanceInProgress;
  GroupMember& member = *group.Find(from.member);
  member.session_deadline_ms = now.steady_ms + member.stored.session_timeout_ms;
  return KafkaError::kNone;
}

// A batch has one producer, so a new one begins wherever the transaction changes. All are proposed
// at once: the producers of a group do not wait for each other's syncs.
void Coordinator::HandleCommits(ClassicGroup& group, std::vector<GroupRequest> requests,
                                GroupTime now) {
  InFlight flight{.kind = InFlight::Kind::kOffsets, .next = {}, .answers = {}};
  std::vector<GroupRecord> records;
  std::optional<ProducerAndEpoch> transaction;
  std::size_t batch_bytes = 0;
  const auto propose = [&] {
    if (records.empty()) return;
    batch_bytes = 0;
    Propose(group, std::exchange(flight, {.kind = InFlight::Kind::kOffsets}),
            std::exchange(records, {}));
    output_.proposals.back().transaction = transaction;
  };
  for (auto& request : requests) {
    CommitCall& call = std::get<CommitCall>(request.call);
    const KafkaError error = CheckCommit(group, call, now);
    if (error != KafkaError::kNone || call.offsets.empty()) {
      Answer({request.ticket, error});
      continue;
    }
    const std::size_t bytes = CommitBytes(group.name, call);
    if (call.transaction != transaction || batch_bytes + bytes > kSharedBatchBytesMax) propose();
    batch_bytes += bytes;
    transaction = call.transaction;
    ++counters_.commits;
    for (auto& item : call.offsets) {
      item.offset.commit_timestamp_ms = now.wall_ms;
      item.offset.expire_timestamp_ms = ExpireTimestamp(call, now);
      records.push_back(
          {EncodeKey(OffsetKey{group.name, item.topic, item.partition}), EncodeValue(item.offset)});
    }
    if (KRONIKA_PLANTED("commit-answered-before-durable")) {
      Answer({request.ticket, KafkaError::kNone, true});
    } else {
      flight.answers.push_back({request.ticket, KafkaError::kNone});
    }
  }
  propose();
}

void Coordinator::HandleDeleteOffsets(ClassicGroup& group, Ticket ticket,
                                      const DeleteOffsetsCall& call) {
  ManyAnswer out;
  std::optional<std::vector<std::string>> subscribed = std::vector<std::string>{};
  if (Absent(group)) {
    out.error = KafkaError::kGroupIdNotFound;
  } else if (const auto* consumers = applied_.consumers().Find(group.name)) {
    subscribed = SubscribedTopics(*consumers);
  } else if (!group.members.empty()) {
    subscribed = SubscribedTopics(group);
    if (group.protocol_type != kConsumerType) out.error = KafkaError::kNonEmptyGroup;
  }
  if (out.error != KafkaError::kNone) return Answer({ticket, std::move(out)});
  InFlight flight{.kind = InFlight::Kind::kOffsets, .next = {}, .answers = {}};
  std::vector<GroupRecord> records;
  for (const auto& [topic, partition] : call.partitions) {
    // Consumers whose subscriptions cannot be read may use any topic.
    const bool in_use = !subscribed || std::ranges::binary_search(*subscribed, topic);
    out.each.push_back(in_use ? KafkaError::kGroupSubscribedToTopic : KafkaError::kNone);
    const OffsetKey key{group.name, topic, partition};
    const bool exists = applied_.FindOffset(key) || applied_.pending().Has(key);
    if (!in_use && exists) records.push_back({EncodeKey(key), std::nullopt});
  }
  if (records.empty()) return Answer({ticket, std::move(out)});
  flight.answers.push_back({ticket, std::move(out)});
  Propose(group, std::move(flight), std::move(records));
}

void Coordinator::HandleDeleteGroup(ClassicGroup& group, Ticket ticket) {
  if (Absent(group)) return Answer({ticket, KafkaError::kGroupIdNotFound});
  const auto* consumers = applied_.consumers().Find(group.name);
  if (group.state != GroupState::kEmpty || !group.members.empty() ||
      (consumers && !consumers->members.empty()))
    return Answer({ticket, KafkaError::kNonEmptyGroup});
  std::vector<GroupAnswer> answers;
  answers.push_back({ticket, KafkaError::kNone});
  GoOnDeleting(group, std::move(answers));
}

// Offsets first, by parts that fit into one batch each; then the group itself.
void Coordinator::GoOnDeleting(ClassicGroup& group, std::vector<GroupAnswer> answers) {
  InFlight flight{.kind = InFlight::Kind::kDeletion, .next = {}, .answers = std::move(answers)};
  const ForgetOffsets all{.keys = KeysWhere(applied_, group.name, [](const auto&) { return true; }),
                          .group_too = true};
  auto records = ToTombstones(applied_, group.name, all, options_.removals_per_proposal);
  if (records.empty()) {  // it was only ever in this leader's memory
    for (auto& answer : flight.answers) Answer(std::move(answer));
    return;
  }
  Propose(group, std::move(flight), std::move(records));
}

void Coordinator::ForgetTopics(const std::set<Uuid>& topics, GroupTime now) {
  if (KRONIKA_PLANTED("offsets-kept-by-name")) return;
  // One that has not begun can take them along, which bounds the sweeps that wait.
  if (sweeps_.size() > 1 && !sweeps_.back().topics.empty()) {
    sweeps_.back().topics.insert(topics.begin(), topics.end());
    return;
  }
  StartSweep(topics, now);
}

// The offsets are looked for again, because the call may have waited behind commits. What does not
// fit into one batch expires later.
void Coordinator::HandleForget(ClassicGroup& group, const ForgetOffsets& call, GroupTime now) {
  const ForgetOffsets found = call.topics.empty() ? FindExpired(group.name, now)
                                                  : FindOfTopics(applied_, group.name, call.topics);
  auto records = ToTombstones(applied_, group.name, found, options_.removals_per_proposal);
  counters_.expired_offsets += std::min(found.keys.size(), options_.removals_per_proposal);
  if (!records.empty()) Propose(group, {.kind = InFlight::Kind::kOffsets}, std::move(records));
}

void Coordinator::ExpireOffsets(GroupTime now) {
  const auto expires = [](const Sweep& sweep) { return sweep.topics.empty(); };
  if (std::ranges::none_of(sweeps_, expires)) StartSweep({}, now);
}

void Coordinator::StartSweep(std::set<Uuid> topics, GroupTime now) {
  sweeps_.push_back({.topics = std::move(topics)});
  if (sweeps_.size() == 1) StepSweep(now);
}

void Coordinator::StepSweep(GroupTime now) {
  next_sweep_ms_ = now.steady_ms + 1;
  Sweep& sweep = sweeps_.front();
  for (std::size_t looked_at = 0; looked_at < options_.offsets_per_step;) {
    const auto name = applied_.FirstGroupFrom(sweep.from);
    if (!name) return sweeps_.pop_front();
    sweep.from = NameAfter(*name);
    looked_at += kGroupAsOffsets + applied_.CountOffsets(*name);
    const ForgetOffsets found = sweep.topics.empty() ? FindExpired(*name, now)
                                                     : FindOfTopics(applied_, *name, sweep.topics);
    if (found.keys.empty() && !found.group_too) continue;
    looked_at += kProposalAsOffsets;
    Submit(*name, {0, ForgetOffsets{.topics = sweep.topics}}, now);
  }
}

// Kafka's rules (KIP-211): of an empty group some time after its last member went, of a group that
// never had members some time after the commit, and of a consumer group what it does not subscribe
// to. A commit in an old version may name the time itself. Under the consumer protocol the time
// always counts from the commit. An offset that a transaction is about to replace stays.
ForgetOffsets Coordinator::FindExpired(const std::string& name, GroupTime now) const {
  ForgetOffsets out;
  const StoredGroup* stored = applied_.FindGroup(name);
  const auto* consumers = applied_.consumers().Find(name);
  const bool has_members =
      consumers ? !consumers->members.empty() : stored && !stored->members.empty();
  std::optional<std::vector<std::string>> subscribed = std::vector<std::string>{};
  if (consumers) {
    subscribed = SubscribedTopics(*consumers);
  } else if (const auto soft = groups_.find(name); soft != groups_.end()) {
    const ClassicGroup& group = soft->second;
    const bool unused = group.state == GroupState::kEmpty && group.pending.empty();
    if (has_members ? group.state != GroupState::kStable : !unused) return out;
    if (has_members) subscribed = SubscribedTopics(group);
  } else if (has_members) {
    return out;
  }
  if (!subscribed) return out;
  const bool was_group = stored && !stored->protocol_type.empty();
  for (const auto& [topic, partitions] : applied_.OffsetsOf(name)) {
    if (std::ranges::binary_search(*subscribed, topic)) continue;
    for (const auto& [partition, offset] : partitions) {
      const std::int64_t since = was_group && !has_members && stored->state_timestamp_ms >= 0
                                     ? stored->state_timestamp_ms
                                     : offset.commit_timestamp_ms;
      const bool over = offset.expire_timestamp_ms >= 0
                            ? now.wall_ms >= offset.expire_timestamp_ms
                            : now.wall_ms - since >= options_.offsets_retention_ms;
      if (over && !applied_.pending().Has({name, topic, partition}))
        out.keys.push_back({name, topic, partition});
    }
  }
  out.group_too = (stored || consumers) && !has_members && applied_.pending().Of(name).empty();
  out.group_too = out.group_too && applied_.CountOffsets(name) == out.keys.size();
  return out;
}

}  // namespace kronika::broker
