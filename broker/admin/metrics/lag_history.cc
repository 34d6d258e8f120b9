// See lag_history.h.
#include "broker/admin/metrics/lag_history.h"

#include "broker/coordinator/group/state/displaced_offsets.h"
#include "broker/model/consumer_lag.h"

namespace kronika::broker {
namespace {

// One step of std::erase_if from `next` on. True: the map is done.
template <class Map, class IsOver>
bool EraseSome(Map& map, std::optional<typename Map::key_type>& next, IsOver is_over) {
  if (!next) return true;
  auto each = map.lower_bound(*next);
  for (std::size_t i = 0; i < LagHistory::kWorkPerStep && each != map.end(); ++i)
    each = is_over(each->second) ? map.erase(each) : std::next(each);
  next = each == map.end() ? std::nullopt : std::optional(each->first);
  return !next;
}

}  // namespace

bool LagHistory::BeginRound(Interval now) {
  if (in_round_) return false;
  if (intervals_to_skip_ > 0) {
    --intervals_to_skip_;
    return false;
  }
  round_ = {.now = now};
  ++rounds_;
  in_round_ = true;
  return true;
}

bool LagHistory::Step(const std::vector<Coordinated>& all, const FindRange& find_range) {
  round_.step_ends_at = round_.work + kWorkPerStep;
  const auto add = [&](const std::string& name, const GroupMap::Offsets& offsets) {
    return AddGroup(name, offsets, find_range);
  };
  if (!round_.walk.Step(all, add) || !Sweep()) return false;
  intervals_to_skip_ = round_.work / kWorkPerInterval;
  in_round_ = false;
  return true;
}

const TimeSeries<LagHistory::Lag>* LagHistory::Find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second.lag;
}

bool LagHistory::AddGroup(const std::string& name, const GroupMap::Offsets& offsets,
                          const FindRange& find_range) {
  GroupSum& sum = round_.sum;
  if (sum.group != name) sum = {.group = name};
  for (auto topic = offsets.lower_bound(sum.topic); topic != offsets.end(); ++topic) {
    auto each = topic->second.lower_bound(topic->first == sum.topic ? sum.partition : 0);
    const std::string topic_name(TopicNameOfKey(topic->first));
    for (; each != topic->second.end(); ++each, ++round_.work) {
      if (round_.work >= round_.step_ends_at) {
        sum.topic = topic->first;
        sum.partition = each->first;
        return false;
      }
      const PartitionId partition{each->second.topic, each->first};
      if (IsSuperseded(offsets, topic->first, each->first, each->second)) continue;
      const auto range = find_range(topic_name, partition);
      if (!range || each->second.offset < 0) continue;
      const ConsumerPosition position{.committed = each->second.offset,
                                      .log_start = range->start,
                                      .high_watermark = range->high_watermark};
      sum.lag.records = std::max<std::int64_t>(sum.lag.records, 0);
      if (position.lag() == 0) continue;
      sum.lag.records += std::min(position.lag(), INT64_MAX - sum.lag.records);
      const Interval since =
          WaitingSince(partition, position.next(), {position.high_watermark, round_.now});
      sum.lag.seconds = std::max(sum.lag.seconds, (round_.now - since) * kIntervalMs / 1000);
    }
  }
  round_.work += kWorkOfGroup;
  if (name.size() <= kNameBytesMax && (groups_.size() < kGroupsMax || groups_.contains(name))) {
    Group& group = groups_[name];
    group.round = rounds_;
    group.lag.Set(round_.now, sum.lag);
  }
  sum = {};
  return true;
}

Interval LagHistory::WaitingSince(const PartitionId& partition, std::int64_t committed,
                                  Sighting latest) {
  if (backlogs_.size() >= kPartitionsMax && !backlogs_.contains(partition)) return latest.at;
  auto& [committed_min, sightings] = backlogs_[partition];
  committed_min = std::min(committed_min, committed);
  // The clock was set back, or a recovery has cut the log.
  while (!sightings.empty() && (sightings.back().at > latest.at ||
                                sightings.back().high_watermark > latest.high_watermark))
    sightings.pop_back();
  if (sightings.empty() || sightings.back().high_watermark < latest.high_watermark) {
    if (sightings.size() == kSightingsMax) ThinOut(sightings, latest.at);
    sightings.push_back(latest);
  }
  return std::ranges::upper_bound(sightings, committed, {}, &Sighting::high_watermark)->at;
}

// Drops the one that leaves the smallest gap for its age. The oldest stays: the slowest group's.
void LagHistory::ThinOut(std::vector<Sighting>& sightings, Interval now) {
  const auto gap = [now](auto each) {
    return static_cast<double>(each[1].at - each[-1].at) / (now - each[-1].at + 1);
  };
  auto least = sightings.begin() + 1;
  for (auto each = least; each + 1 != sightings.end(); ++each) {
    if (gap(each) < gap(least)) least = each;
  }
  sightings.erase(least);
}

bool LagHistory::Sweep() {
  // A group that has moved to another coordinator keeps its past here.
  const auto is_forgotten = [this](Group& group) {
    if (group.round == rounds_) return false;
    group.lag.Set(round_.now, {});
    return group.lag.points().size() == 1;
  };
  const auto is_read = [](Backlog& backlog) {
    const std::int64_t read = std::exchange(backlog.committed_min, INT64_MAX);
    std::erase_if(backlog.sightings, [read](Sighting each) { return each.high_watermark <= read; });
    return backlog.sightings.empty();
  };
  return EraseSome(groups_, round_.next_group, is_forgotten) &&
         EraseSome(backlogs_, round_.next_backlog, is_read);
}

}  // namespace kronika::broker
