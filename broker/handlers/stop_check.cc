// See stop_check.h.
#include "broker/handlers/stop_check.h"

#include <algorithm>
#include <utility>

#include "base/text/name_list.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/losses.h"

namespace kronika::broker {

StopCheck::StopCheck(const Broker& asked, BrokerId stopping, const Quorum& quorum,
                     FencedByBroker fenced)
    : asked_(asked), stopping_(stopping), fenced_(std::move(fenced)), walk_(*asked.Image()) {
  const auto settings = metadata::ResolveBrokerSettings(asked.config().broker_defaults);
  std::vector<BrokerId> in_sync;
  for (const QuorumMember& member : quorum.members) {
    if (std::string why = asked.fitness().WhyHanging(member.broker); !why.empty())
      hanging_[member.broker] = std::move(why);
    if (!member.heard || hanging_.contains(member.broker)) continue;
    heard_.push_back(member.broker);
    if (member.voter && member.behind_ms <= settings.replica_lag_max_ms)
      in_sync.push_back(member.broker);
  }
  if (Halts(kMetadataGroup, asked.Image()->metadata_group, in_sync, 1))
    halted_.emplace_back("the metadata group");
}

bool StopCheck::MayBeFenced(BrokerId broker, GroupId group) const {
  const auto groups = fenced_.find(broker);
  return groups == fenced_.end() || std::ranges::binary_search(groups->second, group);
}

bool StopCheck::AreTooFew(GroupId group, const std::vector<raft::ReplicaId>& voters,
                          const std::vector<BrokerId>& in_sync, std::size_t replicas_min) {
  if (std::ranges::count(voters, stopping_, &raft::ReplicaId::broker) == 0) return false;
  const auto image = asked_.Image();
  std::vector<std::int32_t> missed;
  for (const raft::ReplicaId& voter : voters) {
    const bool counts = std::ranges::count(heard_, voter.broker) > 0 &&
                        std::ranges::count(in_sync, voter.broker) > 0 &&
                        !MayBeFenced(voter.broker, group) &&
                        !metadata::IsLost(*image->FindBroker(voter.broker), voter);
    if (!counts && voter.broker != stopping_) missed.push_back(voter.broker.value);
  }
  const std::size_t others = voters.size() - 1;
  const std::size_t needed = std::max(voters.size() / 2 + 1, replicas_min);
  if (others - missed.size() >= needed) return false;
  missed_.insert(missed.begin(), missed.end());
  lacks_replicas_ = lacks_replicas_ || others < needed;
  return true;
}

bool StopCheck::Halts(GroupId group, const metadata::GroupMembers& members,
                      const std::vector<BrokerId>& in_sync, std::size_t replicas_min) {
  if (asked_.fitness().Of(stopping_).Has(UnfitReason::kJournalHangs)) return false;
  return AreTooFew(group, members.voters, in_sync, replicas_min) ||
         (members.wish && AreTooFew(group, members.wish->voters, heard_, replicas_min));
}

bool StopCheck::Gather() {
  const auto image = asked_.Image();
  const auto defaults = metadata::TopicDefaultsInForce(*image, asked_.config().self.broker,
                                                       asked_.config().topic_defaults);
  return walk_.Step(*image, [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
    const auto replicas_min =
        static_cast<std::size_t>(metadata::ResolveSettings(*topic, defaults).min_insync_replicas);
    for (const auto& each : partitions) {
      if (metadata::IsLost(*image, each->members)) continue;
      const PartitionLeadership now = asked_.leadership().Find(topic->id, each->number);
      if (Halts(each->group, each->members, now.in_sync, replicas_min))
        halted_.push_back(fmt::format("{}-{}", topic->name, each->number));
    }
  });
}

// The preStop hook of released charts compares "away or behind".
api::StopVerdict StopCheck::TakeVerdict() {
  if (halted_.empty()) {
    return {.broker = stopping_,
            .can_stop = true,
            .message = fmt::format("broker {} can stop\n", stopping_.value)};
  }
  std::string out = fmt::format("broker {} cannot stop without halting {}\n", stopping_.value,
                                FirstNames(std::move(halted_)));
  // Brokers whose disks hang do not come back by themselves.
  for (const auto& [id, why] : hanging_) {
    if (missed_.erase(id.value) > 0) out += why + "\n";
  }
  std::vector<std::int32_t> away;
  std::vector<std::int32_t> behind;
  for (const std::int32_t id : missed_)
    (std::ranges::count(heard_, BrokerId{id}) > 0 ? behind : away).push_back(id);
  const auto advise = [&](const std::vector<std::int32_t>& ids, std::string_view advice) {
    if (!ids.empty())
      out += fmt::format("away or behind: broker {}; {}\n", fmt::join(ids, ", "), advice);
  };
  advise(away, "start it, and let it catch up");
  advise(behind, "running, but not in sync; if that lasts, see `kronika cluster health`");
  if (lacks_replicas_) {
    out +=
        "too few replicas to take one offline: a partition needs at least three, and more than "
        "min.insync.replicas; see `kronika broker add` and `kronika partition move`\n";
  }
  return {.broker = stopping_, .should_wait = !missed_.empty(), .message = std::move(out)};
}

}  // namespace kronika::broker
