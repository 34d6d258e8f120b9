// Coordinator: the leader's side of one partition of __consumer_offsets: it decides on the answers
// to members and on the records to write.
//
//   calls, time ─────────────▶ Coordinator ──▶ Take(): records to propose, answers, jobs
//   outcome of a proposal ───▶   (the applied map is read, never written; no I/O, clock or chance)
//
// The partition's loop. One object lives for one leadership; its owner drops it when that ends, and
// answers what is open.
// 1. Every answer rests on the applied map: a join on the written generation, a sync on written
//    assignments, a leave on the written removal, a commit on the written offset (C4).
// 2. Only a group with soft state has a Group; the others are in the map alone.
//
// Source: Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/group.h"
#include "broker/coordinator/group/mirrored_groups.h"

namespace kronika::broker {

struct DescribedGroup {
  GroupState state = GroupState::kEmpty;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;  // empty while none is agreed on
  std::vector<StoredMember> members;
  std::size_t member_count = 0;
  // Of a group that is not classic, in place of `state`. Its generation is then its epoch, its
  // protocol its assignor, its protocol type its type, and its members are in the map.
  std::optional<std::string_view> consumer_state = {};

  std::string_view state_name() const { return consumer_state.value_or(Name(state)); }
  std::string_view type() const {
    return consumer_state ? std::string_view(protocol_type) : "classic";
  }
};

class Coordinator final : private OffsetManager::Groups {
 public:
  static constexpr std::size_t kWakesPerTickMax = 256;  // groups; the others stay due
  // Groups that hear of new images in one call; the others do in the next ticks.
  static constexpr std::size_t kToldAtOnceMax = 64;

  // `applied` outlives it and holds everything that earlier leaders wrote: the members of all
  // groups are taken over, and their session timers begin at `now`. No image: no topics.
  Coordinator(const GroupMap& applied, const GroupOptions& options, GroupTime now,
              metadata::ImagePtr image = nullptr);

  void Submit(Ticket ticket, GroupCall call, GroupTime now) override;
  OffsetManager& offsets() { return offsets_; }
  // Every new image, with what changed since the last: subscriptions follow its topics and rights.
  void OnImage(metadata::ImagePtr image, const TopicChangesPtr& changes, GroupTime now);

  // A proposal is applied here (the map has it), or was refused and never will be.
  void OnApplied(std::uint64_t proposal, GroupTime now);
  void OnRefused(std::uint64_t proposal, KafkaError error, GroupTime now);
  // The work of a GroupJob has run, or every partition has answered a ShareOrder.
  void OnJobDone(std::uint64_t job, GroupTime now);
  void Tick(GroupTime now);
  // When Tick has something to do next, on the steady clock.
  std::int64_t NextDeadline() const;

  GroupOutput Take() { return std::exchange(effects_.output, {}); }

  // Nothing: there is no such group.
  std::optional<DescribedGroup> Describe(std::string_view group) const;
  // The same without the members.
  std::optional<DescribedGroup> Facts(std::string_view group) const;
  // For a walk in steps: the least name, not below `from`, of which there may be facts.
  std::optional<std::string> FirstGroupFrom(std::string_view from) const;
  // All that are known, by name, each with the number of its members and not the members.
  std::vector<std::pair<std::string, DescribedGroup>> List() const;
  // What a member of a streams group has reported to this leader.
  LocalState LocalStateOf(std::string_view group, std::string_view member) const;
  const CoordinatorCounters& counters() const { return context_.counters; }

 private:
  // What an image means to groups that are not classic.
  struct News {
    TopicChangesPtr changes;
    bool other_mode = false;  // of rights
    bool other_acls = false;  // while they are enforced
  };

  const ClassicGroup* FindClassic(std::string_view name) const override;
  Group& Get(std::string_view name, std::int64_t now_ms = 0);
  void DropIfIdle(Group& group);
  void TellSomeGroups(GroupTime now);

  GroupContext context_;
  GroupEffects effects_;
  OffsetManager offsets_;
  std::map<std::string, Group, std::less<>> groups_;
  ArrivingGroups arriving_;
  std::vector<News> telling_;  // the groups before `tell_from_` have heard these
  std::string tell_from_;
  std::int64_t next_telling_ms_ = 0;
  std::vector<News> untold_;  // for the walk after that one
};

}  // namespace kronika::broker
