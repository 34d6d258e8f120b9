#include "broker/coordinator/group/offset_manager.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted.h"
#include "broker/coordinator/group/mirrored_groups.h"
#include "broker/coordinator/group/state/displaced_offsets.h"
#include "broker/model/mirrored_commit.h"

namespace kronika::broker {
namespace {

constexpr std::uint32_t kVersionOfDisplacedOffsets = 18;

// Commits share a batch only up to this size: one that is too large is refused for all of them.
constexpr std::size_t kSharedBatchBytesMax = 256 << 10;

// What a sweep counts for looking at a group, and for a proposal.
constexpr std::size_t kGroupAsOffsets = 8;
constexpr std::size_t kProposalAsOffsets = 128;

std::int64_t ExpireTimestamp(const CommitCall& call, GroupTime now) {
  if (!call.retention_ms) return -1;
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

KafkaError CheckCommitter(const GroupContext& context, ClassicGroup* classic,
                          const CommitCall& call, GroupTime now) {
  KafkaError error = CheckCommitAgainstMirrors(context, classic, call);
  if (error != KafkaError::kNone) return error;
  if (const auto* consumers = context.applied.FindReconciling(call.from.group))
    return CheckConsumerCommit(*consumers, call);
  if (!classic) return KafkaError::kGroupIdNotFound;
  error = classic->CheckCommit(call, now);
  return error == KafkaError::kGroupIdNotFound ? ErrorForArrivingMember(context) : error;
}

bool AsksForRemoval(const CommitCall& call, const OffsetToCommit& item) {
  return call.mirrored && item.offset.offset == kRemoveCopiedOffset;
}

// A link never removes an offset that was committed here.
void DropRemovalsOfLocalOffsets(const GroupMap& map, CommitCall& call) {
  std::erase_if(call.offsets, [&](const OffsetToCommit& item) {
    if (!AsksForRemoval(call, item)) return false;
    const OffsetKey key{call.from.group, item.topic, item.partition};
    const StoredOffset* stored = map.FindOffset(key);
    return !stored || !stored->mirrored || map.pending().Has(key);
  });
}

// The sweep after a topic's final deletion misses what an earlier coordinator had not reached.
bool IsOfPurgedTopic(const metadata::Image& image, const StoredOffset& offset) {
  return offset.metadata_index <= image.applied && !image.FindStoredTopic(offset.topic);
}

// Copies the offsets of other topics that the call is about to overwrite. Returns the tombstones
// of the copies that it supersedes.
std::vector<GroupRecord> DisplaceNamesakes(const GroupContext& context, GroupQueue& queue,
                                           const CommitCall& call) {
  std::vector<GroupRecord> tombstones;
  if (context.image->format_version < kVersionOfDisplacedOffsets) return tombstones;
  std::vector<GroupRecord> copies;
  std::size_t bytes = 0;
  const GroupMap::Offsets& offsets = context.applied.OffsetsOf(call.from.group);
  for (const OffsetToCommit& item : call.offsets) {
    const StoredOffset* kept = FindUnderKey(offsets, item.topic, item.partition);
    if (kept != nullptr && kept->topic == item.offset.topic) continue;
    const auto key_of_copy = [&](const Uuid& topic) {
      return OffsetKey{call.from.group, DisplacedName(item.topic, topic), item.partition};
    };
    if (const OffsetKey own = key_of_copy(item.offset.topic); context.applied.FindOffset(own))
      tombstones.push_back({EncodeKey(own), std::nullopt});
    if (kept == nullptr || IsOfPurgedTopic(*context.image, *kept)) continue;
    const GroupRecord& copy =
        copies.emplace_back(EncodeKey(key_of_copy(kept->topic)), EncodeValue(*kept));
    bytes += kRecordOverheadBytes + copy.key.size() + kept->metadata.size();
    if (bytes < kSharedBatchBytesMax) continue;
    queue.Propose({}, std::exchange(copies, {}));
    bytes = 0;
  }
  if (!copies.empty()) queue.Propose({}, std::move(copies));
  return tombstones;
}

// The group's keys for that partition of the topic that has the name now.
std::vector<OffsetKey> KeysOfLiveTopic(const GroupContext& context, const OffsetKey& plain) {
  std::vector<OffsetKey> out;
  const StoredOffset* stored = context.applied.FindOffset(plain);
  const metadata::TopicPtr owner =
      stored != nullptr ? context.image->FindStoredTopic(stored->topic) : nullptr;
  if (const metadata::TopicPtr live = context.image->FindTopic(plain.topic)) {
    OffsetKey copy{plain.group, DisplacedName(plain.topic, live->id), plain.partition};
    if (context.applied.FindOffset(copy) != nullptr) out.push_back(std::move(copy));
  }
  if ((stored != nullptr && !(owner && owner->hidden)) || context.applied.pending().Has(plain))
    out.push_back(plain);
  return out;
}

// A transaction's batch cannot remove the copies that it supersedes.
std::vector<OffsetKey> FindUselessCopies(const GroupContext& context, const std::string& group) {
  std::vector<OffsetKey> out;
  const GroupMap::Offsets& offsets = context.applied.OffsetsOf(group);
  for (const auto& [key_name, partitions] : offsets) {
    const std::string_view name = TopicNameOfKey(key_name);
    if (name == key_name) continue;
    for (const auto& [partition, offset] : partitions) {
      if (context.applied.pending().Has({group, std::string(name), partition})) continue;
      if (IsSuperseded(offsets, key_name, partition, offset) ||
          IsOfPurgedTopic(*context.image, offset))
        out.push_back({group, key_name, partition});
    }
  }
  return out;
}

}  // namespace

OffsetManager::OffsetManager(GroupContext& context, Groups& groups, GroupTime now)
    : context_(context),
      applied_(context.applied),
      options_(context.options),
      counters_(context.counters),
      groups_(groups),
      next_expiry_ms_(now.steady_ms + options_.offsets_check_interval_ms) {}

// As many offsets as one proposal may remove. The group's own records follow only the last of them.
std::vector<GroupRecord> OffsetManager::ToTombstones(const std::string& name,
                                                     const Removal& removal) const {
  std::vector<GroupRecord> out;
  for (const OffsetKey& key : removal.keys) {
    if (out.size() == options_.removals_per_proposal) return out;
    out.push_back({EncodeKey(key), std::nullopt});
  }
  if (!removal.group_too) return out;
  std::ranges::move(applied_.TombstonesOf(name), std::back_inserter(out));
  return out;
}

// A batch has one producer, so a new one begins wherever the transaction changes. All are proposed
// at once: the producers of a group do not wait for each other's syncs.
void OffsetManager::Commit(GroupQueue& queue, ClassicGroup* classic, Commits commits,
                           GroupTime now) {
  InFlight flight;
  std::vector<GroupRecord> records;
  std::optional<ProducerAndEpoch> transaction;
  std::size_t batch_bytes = 0;
  const auto propose = [&] {
    if (records.empty()) return;
    batch_bytes = 0;
    queue.Propose(std::exchange(flight, {}), std::exchange(records, {}), transaction);
  };
  for (auto& [ticket, call] : commits) {
    const KafkaError error = CheckCommitter(context_, classic, call, now);
    DropRemovalsOfLocalOffsets(applied_, call);
    if (error != KafkaError::kNone || call.offsets.empty()) {
      queue.Answer({ticket, error});
      continue;
    }
    auto superseded = DisplaceNamesakes(context_, queue, call);
    const std::size_t bytes = RecordBytes(call);
    if (call.transaction != transaction || batch_bytes + bytes > kSharedBatchBytesMax) propose();
    batch_bytes += bytes;
    transaction = call.transaction;
    if (!transaction) std::ranges::move(superseded, std::back_inserter(records));
    ++counters_.commits;
    for (auto& item : call.offsets) {
      if (AsksForRemoval(call, item)) {
        records.push_back(
            {EncodeKey(OffsetKey{queue.name(), item.topic, item.partition}), std::nullopt});
        continue;
      }
      // With offset -1, a mirror link only closes the group.
      if (call.mirrored && item.offset.offset < 0) {
        const auto* kept = applied_.FindOffset({queue.name(), item.topic, item.partition});
        if (kept && kept->topic == item.offset.topic) item.offset = *kept;
      }
      item.offset.mirrored = call.mirrored;
      item.offset.commit_timestamp_ms = now.wall_ms;
      item.offset.expire_timestamp_ms = ExpireTimestamp(call, now);
      records.push_back({EncodeKey(OffsetKey{queue.name(), item.topic, item.partition}),
                         EncodeValue(item.offset)});
    }
    if (KRONIKA_PLANTED("commit-answered-before-durable")) {
      queue.Answer({ticket, KafkaError::kNone, true});
    } else {
      flight.answers.push_back({ticket, KafkaError::kNone});
    }
  }
  propose();
}

void OffsetManager::DeleteOffsets(GroupQueue& queue, const ClassicGroup* classic, Ticket ticket,
                                  const DeleteOffsetsCall& call) {
  ManyAnswer out;
  std::optional<std::vector<std::string>> subscribed = std::vector<std::string>{};
  if (classic && classic->Absent()) {
    out.error = KafkaError::kGroupIdNotFound;
  } else if (const auto* consumers = applied_.FindReconciling(queue.name())) {
    subscribed = SubscribedTopics(*consumers);
  } else if (classic && !classic->members().empty()) {
    subscribed = classic->SubscribedTopics();
    if (classic->protocol_type() != kConsumerType) out.error = KafkaError::kNonEmptyGroup;
  }
  if (out.error != KafkaError::kNone) return queue.Answer({ticket, std::move(out)});
  InFlight flight;
  std::vector<GroupRecord> records;
  for (const auto& [topic, partition] : call.partitions) {
    // Consumers whose subscriptions cannot be read may use any topic.
    const bool in_use = !subscribed || std::ranges::binary_search(*subscribed, topic);
    out.each.push_back(in_use ? KafkaError::kGroupSubscribedToTopic : KafkaError::kNone);
    if (in_use) continue;
    for (const OffsetKey& key : KeysOfLiveTopic(context_, {queue.name(), topic, partition}))
      records.push_back({EncodeKey(key), std::nullopt});
  }
  if (records.empty()) return queue.Answer({ticket, std::move(out)});
  flight.answers.push_back({ticket, std::move(out)});
  queue.Propose(std::move(flight), std::move(records));
}

void OffsetManager::DeleteGroup(GroupQueue& queue, const ClassicGroup* classic, Ticket ticket) {
  if (classic && classic->Absent()) return queue.Answer({ticket, KafkaError::kGroupIdNotFound});
  const auto* consumers = applied_.FindReconciling(queue.name());
  if ((classic && !classic->Empty()) || (consumers && !consumers->members.empty()))
    return queue.Answer({ticket, KafkaError::kNonEmptyGroup});
  GoOnDeleting(queue, {GroupAnswer{ticket, KafkaError::kNone}});
}

// Offsets first, by parts that fit into one batch each; then the group itself.
void OffsetManager::GoOnDeleting(GroupQueue& queue, std::vector<GroupAnswer> answers) {
  InFlight flight{.kind = InFlight::Kind::kDeletion, .answers = std::move(answers)};
  const Removal all{.keys = KeysWhere(applied_, queue.name(), [](const auto&) { return true; }),
                    .group_too = true};
  auto records = ToTombstones(queue.name(), all);
  if (records.empty()) return queue.AnswerAll(flight);  // it was only in this leader's memory
  queue.Propose(std::move(flight), std::move(records));
}

void OffsetManager::ForgetTopics(const std::set<Uuid>& topics, GroupTime now) {
  // One that has not begun can take them along, which bounds the sweeps that wait.
  if (sweeps_.size() > 1 && !sweeps_.back().topics.empty()) {
    sweeps_.back().topics.insert(topics.begin(), topics.end());
    return;
  }
  StartSweep(topics, now);
}

// The offsets are looked for again, because the call may have waited behind commits. What does not
// fit into one batch expires later.
void OffsetManager::Forget(GroupQueue& queue, const ForgetOffsetsCall& call, GroupTime now) {
  const Removal found = Find(call.group, call.topics, now);
  if (!found.restamped.empty()) return queue.Propose({}, found.restamped);
  auto records = ToTombstones(call.group, found);
  counters_.expired_offsets += std::min(found.keys.size(), options_.removals_per_proposal);
  if (!records.empty()) queue.Propose({}, std::move(records));
}

void OffsetManager::Tick(GroupTime now) {
  if (!sweeps_.empty() && now.steady_ms >= next_sweep_ms_) StepSweep(now);
  if (now.steady_ms < next_expiry_ms_) return;
  next_expiry_ms_ = now.steady_ms + options_.offsets_check_interval_ms;
  const auto expires = [](const Sweep& sweep) { return sweep.topics.empty(); };
  if (std::ranges::none_of(sweeps_, expires)) StartSweep({}, now);
}

void OffsetManager::StartSweep(std::set<Uuid> topics, GroupTime now) {
  sweeps_.push_back({.topics = std::move(topics)});
  if (sweeps_.size() == 1) StepSweep(now);
}

void OffsetManager::StepSweep(GroupTime now) {
  next_sweep_ms_ = now.steady_ms + 1;
  Sweep& sweep = sweeps_.front();
  for (std::size_t looked_at = 0; looked_at < options_.offsets_per_step;) {
    const auto name = applied_.FirstGroupFrom(sweep.from);
    if (!name) return sweeps_.pop_front();
    sweep.from = NameAfter(*name);
    looked_at += kGroupAsOffsets + applied_.CountOffsets(*name);
    const Removal found = Find(*name, sweep.topics, now);
    const StoredShareGroup* share = applied_.shares().Find(*name);
    const bool shared = share && std::ranges::any_of(share->topics, [&](const auto& item) {
                          return sweep.topics.contains(item.first);
                        });
    if (share) looked_at += share->topics.size();
    if (found.keys.empty() && !found.group_too && found.restamped.empty() && !shared) continue;
    looked_at += kProposalAsOffsets;
    groups_.Submit(0, ForgetOffsetsCall{*name, sweep.topics}, now);
  }
}

OffsetManager::Removal OffsetManager::Find(const std::string& name, const std::set<Uuid>& topics,
                                           GroupTime now) const {
  if (topics.empty()) return now.may_expire ? FindExpired(name, now) : Removal{};
  const auto is_of_them = [&](const StoredOffset& offset) { return topics.contains(offset.topic); };
  return {.keys = KeysWhere(applied_, name, is_of_them)};
}

// Kafka's rules (KIP-211): of an empty group some time after its last member went, of a group that
// never had members some time after the commit, and of a consumer group what it does not subscribe
// to. A commit in an old version may name the time itself. Under the consumer protocol the time
// always counts from the commit. An offset that a transaction is about to replace stays.
OffsetManager::Removal OffsetManager::FindExpired(const std::string& name, GroupTime now) const {
  Removal out{.restamped = StartRetentionOfCopies(context_, name, now)};
  if (!out.restamped.empty() || AwaitsMirrorEnd(context_, name)) return out;
  out.keys = FindUselessCopies(context_, name);
  if (!out.keys.empty()) return out;  // alone, so that none outlasts its plain key
  const StoredGroup* stored = applied_.FindGroup(name);
  const auto* consumers = applied_.FindReconciling(name);
  const bool has_members =
      consumers ? !consumers->members.empty() : stored && !stored->members.empty();
  std::optional<std::vector<std::string>> subscribed = std::vector<std::string>{};
  if (consumers) {
    subscribed = SubscribedTopics(*consumers);
  } else if (const ClassicGroup* classic = groups_.FindClassic(name)) {
    const bool unused = classic->state() == GroupState::kEmpty && !classic->has_pending();
    if (has_members ? classic->state() != GroupState::kStable : !unused) return out;
    if (has_members) subscribed = classic->SubscribedTopics();
  } else if (has_members) {
    return out;
  }
  if (!subscribed) return out;
  const bool was_group = stored && !stored->protocol_type.empty();
  for (const auto& [topic, partitions] : applied_.OffsetsOf(name)) {
    if (std::ranges::binary_search(*subscribed, TopicNameOfKey(topic))) continue;
    for (const auto& [partition, offset] : partitions) {
      const std::int64_t since = was_group && !has_members && stored->state_timestamp_ms >= 0
                                     ? stored->state_timestamp_ms
                                     : offset.commit_timestamp_ms;
      const bool aged = now.wall_ms - since >= options_.offsets_retention_ms;
      if (offset.mirrored && (!aged || offset.expire_timestamp_ms < 0)) continue;
      const bool over =
          offset.expire_timestamp_ms >= 0 ? now.wall_ms >= offset.expire_timestamp_ms : aged;
      if (over && !applied_.pending().Has({name, topic, partition}))
        out.keys.push_back({name, topic, partition});
    }
  }
  out.group_too = (stored || consumers) && !has_members && applied_.pending().Of(name).empty();
  out.group_too = out.group_too && applied_.CountOffsets(name) == out.keys.size();
  return out;
}

}  // namespace kronika::broker
