// ConsumerDraft: the leader's working copy of a consumer group's records, with the indexes that
// spare a heartbeat any walk over the members.
//
// Pure; owned by a ReconcilingGroup, or by the ShareMembers of a share group.
// 1. The group that it began with, plus the records taken from it, equals stored().
// 2. A value that changes several times in one step becomes one record.
#pragma once

#include "broker/coordinator/group/state/consumer_map.h"

namespace kronika::broker {

class ConsumerDraft {
 public:
  // A group without a head gets one: it is new.
  explicit ConsumerDraft(StoredConsumerGroup stored = {});

  const StoredConsumerGroup& stored() const { return stored_; }
  // Whether some member has the partition, or has yet to release it.
  bool IsHeld(const HeldPartitions::key_type& partition) const {
    return holders_.contains(partition);
  }
  // The member id of a static member; null if there is none.
  const std::string* MemberOf(std::string_view instance) const;
  // Of a streams group: the ids of the members in the process of `member`, which is one of them.
  const std::set<std::string>& SiblingsOf(std::string_view member) const;
  // Each with the number of members that name it.
  const ByText<int>& named_topics() const { return named_topics_; }
  const ByText<int>& named_patterns() const { return named_patterns_; }
  bool AllClassic() const { return classic_ == std::ssize(stored_.members); }
  // Whether the target is up to date, and every member has reached it.
  bool Settled() const;

  // These raise the group's epoch if they call for a new target.
  void SetDetails(const std::string& member, MemberDetails details);
  void Remove(const std::string& member);
  void SetMatches(const std::string& pattern, MatchedTopics matched);
  void SetTopicsHash(std::int64_t hash);
  void SetReady(bool ready);
  void RaiseEpoch();

  // Of a new streams group.
  void SetTopology(std::shared_ptr<const StreamsTopology> topology);
  void SetProgress(const std::string& member, MemberProgress progress);
  void SetTarget(const std::string& member, Assignment target);
  // Says that the targets are those of the group's present epoch.
  void SealTargets(std::int64_t wall_ms);
  // `successor`, which is no member, takes the place of `member`.
  void Rename(const std::string& member, const std::string& successor);
  // Counts everything as changed: none of it has been written.
  void TouchAll();

  bool changed() const { return !changed_.empty(); }
  bool epoch_raised() const { return epoch_raised_; }  // since the records were last taken
  std::vector<GroupRecord> TakeRecords(std::string_view name, RecordMaker make = &RecordOf);

 private:
  // `by` is 1 to add to the indexes, -1 to take out.
  void Count(const std::string& member, const MemberDetails& details, int by);
  void Count(const MemberProgress& progress, int by);
  void Erase(const std::string& member);
  void DropIfUnused(const std::string& pattern);

  StoredConsumerGroup stored_;
  std::set<ConsumerKey> changed_;
  bool epoch_raised_ = false;
  // A classic leader may have given one partition to several members.
  std::map<HeldPartitions::key_type, int> holders_;
  ByText<std::string> instances_;
  ByText<std::set<std::string>> processes_;
  ByText<int> named_topics_;
  ByText<int> named_patterns_;
  std::ptrdiff_t classic_ = 0;  // members
  std::ptrdiff_t reached_ = 0;  // members that have their target
};

}  // namespace kronika::broker
