// The choice of survivors and replicas; see plan.h. next_image.cc writes it down.
#include "broker/recovery/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/membership/peer_guard.h"
#include "broker/recovery/next_image.h"
#include "metadata/image/wish.h"

namespace kronika::broker {
namespace {

using Kind = GroupFate::Kind;

struct Candidate {
  const Survey* survey;
  const SurveyedReplica* replica;
  raft::ReplicaId id() const { return {survey->broker(), replica->incarnation}; }
};
using Candidates = std::vector<Candidate>;

Status CheckBelongTogether(const std::vector<Survey>& surveys) {
  std::set<BrokerId> seen;
  for (const Survey& survey : surveys) {
    const Survey& first = surveys.front();
    if (survey.cluster != first.cluster) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("broker {} belongs to cluster {}, but broker {} to cluster {}: "
                              "specify the admin addresses of one cluster only",
                              first.broker().value, first.cluster.ToString(), survey.broker().value,
                              survey.cluster.ToString()));
    }
    if (!seen.insert(survey.broker()).second) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("two of the addresses lead to broker {}: specify each broker once, "
                              "and if two processes have that id, stop one",
                              survey.broker().value));
    }
  }
  return {};
}

// Else a broker that was given up would be taken for all that is left of the cluster.
Status CheckNoneIsLeftBehind(const std::vector<Survey>& surveys) {
  const Generation newest = std::ranges::max(surveys, {}, &Survey::generation).generation;
  for (const Survey& survey : surveys) {
    const Hold hold = survey.hold.value_or(Hold{});
    if (!hold.left_behind || hold.generation <= newest) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the cluster was already recovered as generation {} without broker {}: "
                            "use the brokers of that generation. Only if all of them are lost too, "
                            "stop this broker and quarantine it with `kronika cluster hold`",
                            hold.generation.value, survey.broker().value));
  }
  return {};
}

// Two histories may have given one group id to different topics.
Candidates CandidatesOf(const Survivors& survivors, GroupId group, const Uuid& topic) {
  Candidates out;
  for (const Survey* survey : survivors) {
    const SurveyedReplica* replica = survey->Find(group);
    if (replica != nullptr && replica->topic == topic) out.push_back({survey, replica});
  }
  return out;
}

// The newest log alone would not do: without a majority it may end in entries that were never
// committed, in the place of some that were (Raft's figure 8). Of equals the first one is taken.
Candidate BestOf(const Candidates& candidates) {
  const auto applied = [](const Candidate& each) { return each.replica->applied; };
  const LogPoint certain = applied(std::ranges::max(candidates, {}, applied));
  return std::ranges::max(candidates, {}, [&](const Candidate& each) {
    return std::pair(each.replica->Has(certain), each.replica->last());
  });
}

// A change of the members that is under way may have moved the majority elsewhere.
bool AreMajority(const Candidates& candidates, const raft::Membership& membership) {
  const auto most_of = [&](const std::vector<raft::ReplicaId>& voters) {
    const auto here = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
      return std::ranges::find(candidates, voter, &Candidate::id) != candidates.end();
    });
    return 2 * static_cast<std::size_t>(here) > voters.size();
  };
  const auto changes = [](const Candidate& each) { return each.replica->changes; };
  return most_of(membership.voters) && (!membership.joint() || most_of(membership.outgoing)) &&
         std::ranges::none_of(candidates, changes);
}

// Else the metadata would delete replicas that the group counts on.
bool KnowsOf(const metadata::GroupMembers& members, const Candidates& candidates,
             const raft::Membership& membership) {
  const std::uint64_t newest = members.wish ? members.wish->metadata_index : members.metadata_index;
  return membership.metadata_index <= metadata::FinalStepOf(newest) &&
         std::ranges::all_of(candidates, [&](const Candidate& each) {
           return !membership.IsVoter(each.id()) ||
                  members.ReplicaOf(each.id().broker) == each.id();
         });
}

std::string WhyDoubted(const Survey& survivor, const Survivors& all, const metadata::Image& image) {
  const auto id = survivor.broker().value;
  if (survivor.hold && survivor.hold->copy)
    return fmt::format("broker {} runs from a copied data directory", id);
  if (survivor.hold && survivor.hold->witness)
    return fmt::format(
        "broker {} detected that a stale copy of a data directory joined the cluster", id);
  if (survivor.hold && survivor.hold->begun)
    return fmt::format("an earlier recovery did not finish on broker {}", id);
  if (survivor.generation != all.front()->generation)
    return "the brokers belong to different recovery generations";
  const metadata::DirectoryClaim claim = metadata::ClaimOf(survivor.self);
  if (!metadata::CheckLives(*image.FindBroker(survivor.broker()), claim))
    return fmt::format("the metadata lists a different data directory for broker {}", id);
  for (const Survey* other : all) {
    for (const RememberedPeer& seen : other->remembered) {
      if (seen.claim.directory != claim.directory || CheckAgainstMemory(seen, claim)) continue;
      return fmt::format("broker {} has seen a newer state of broker {}", other->broker().value,
                         id);
    }
  }
  return "";
}

class Planner {
 public:
  Planner(const std::vector<Survey>& surveys, Survivors members)
      : surveys_(surveys),
        survivors_(std::move(members)),
        metadata_(BestOf(CandidatesOf(survivors_, kMetadataGroup, {}))),
        image_(*metadata_.survey->image) {}

  RecoveryPlan Plan(Generation generation, Rng& rng) {
    SortBrokers();
    for (const Survey* survivor : survivors_) {
      if (plan_.doubt.empty()) plan_.doubt = WhyDoubted(*survivor, survivors_, image_);
      plan_.needed = plan_.needed || survivor->hold || !plan_.doubt.empty();
      survivor->image->topics.ForEach([&](const Uuid& id, const metadata::TopicPtr& topic) {
        if (!image_.topics.Find(id)) forgotten_.insert(topic->name);
      });
    }
    plan_.forgotten_topics.assign(forgotten_.begin(), forgotten_.end());
    Decide({.group = kMetadataGroup}, image_.metadata_group);
    image_.groups.ForEach([&](GroupId group, const metadata::GroupPlace& place) {
      const metadata::PartitionRef found = image_.FindGroup(group);
      Decide({group, place.topic, found.topic->name, place.partition}, found.partition->members);
    });
    plan_.image = NextImage(image_, plan_, survivors_, generation, rng);
    return std::move(plan_);
  }

  bool founded() const {
    return image_.format_version != 0 && IsMember(metadata_.survey->broker());
  }

 private:
  bool IsMember(BrokerId id) const {
    const metadata::Broker* known = image_.FindBroker(id);
    return known != nullptr && known->state != metadata::BrokerState::kGone;
  }

  void SortBrokers() {
    std::erase_if(survivors_, [this](const Survey* each) { return !IsMember(each->broker()); });
    for (const Survey* survivor : survivors_) plan_.survivors.push_back(survivor->broker());
    const auto survives = [this](BrokerId id) {
      return std::ranges::count(plan_.survivors, id) > 0;
    };
    image_.brokers.ForEach([&](BrokerId id, const metadata::Broker&) {
      if (IsMember(id) && !survives(id)) plan_.given_up.push_back(id);
    });
    std::set<BrokerId> heard;
    for (const Survey* survivor : survivors_)
      heard.insert(survivor->hears.begin(), survivor->hears.end());
    for (const Survey& survey : surveys_) {
      if (!survives(survey.broker())) plan_.strangers.push_back(survey.broker());
      heard.erase(survey.broker());
    }
    plan_.unasked.assign(heard.begin(), heard.end());
  }

  void Decide(GroupFate fate, const metadata::GroupMembers& members) {
    Candidates candidates = CandidatesOf(survivors_, fate.group, fate.topic_id);
    // Among equals the preferred replica, so that the copying is shared.
    std::ranges::sort(candidates, {}, [&](const Candidate& each) {
      return std::pair(std::ranges::find(members.voters, each.id()), each.id());
    });
    bool has_majority = false;
    if (!candidates.empty()) {
      const bool is_metadata = fate.group == kMetadataGroup;
      const Candidate best = is_metadata ? metadata_ : BestOf(candidates);
      const raft::Membership& membership = best.replica->membership;
      has_majority = AreMajority(candidates, membership);
      const bool known = is_metadata || KnowsOf(members, candidates, membership);
      fate.kind = has_majority && known && plan_.doubt.empty() ? Kind::kWhole : Kind::kInDoubt;
      Describe(fate, best, candidates);
    }
    for (const Survey* survivor : survivors_) {
      if (fate.kind == Kind::kWhole || !std::ranges::binary_search(survivor->fenced, fate.group))
        continue;
      fate.dropped.push_back(survivor->broker());
      const auto offline = survivor->offline.find(fate.group);
      if (offline == survivor->offline.end()) continue;
      fate.has_offline_replica = true;
      plan_.offline.insert({survivor->broker(), offline->second});
    }
    plan_.needed = plan_.needed || !has_majority;
    plan_.groups.push_back(std::move(fate));
  }

  static void Describe(GroupFate& fate, const Candidate& best, const Candidates& candidates) {
    fate.best = best.id();
    fate.holders = {best.id().broker};
    fate.last = best.replica->last();
    fate.committed_offset = best.replica->committed_offset;
    fate.end_offset = best.replica->end_offset;
    fate.open_transactions = best.replica->open_transactions;
    for (const auto& [survey, replica] : candidates) {
      if (survey == best.survey) continue;
      if (replica->last() == fate.last) fate.holders.push_back(survey->broker());
      if (fate.kind != Kind::kWhole && replica->end_offset > fate.end_offset)
        fate.dropped.push_back(survey->broker());
    }
  }

  const std::vector<Survey>& surveys_;
  Survivors survivors_;
  const Candidate metadata_;
  const metadata::Image& image_;
  std::set<std::string> forgotten_;
  RecoveryPlan plan_;
};

}  // namespace

std::string GroupFate::Name() const {
  return topic.empty() ? "the metadata" : fmt::format("{}-{}", topic, partition);
}

Result<RecoveryPlan> PlanRecovery(const std::vector<Survey>& surveys, Generation generation,
                                  Rng& rng) {
  KRONIKA_TRY(CheckBelongTogether(surveys));
  Survivors members;
  for (const Survey& survey : surveys) {
    if (survey.image) members.push_back(&survey);
  }
  std::ranges::sort(members, {}, &Survey::broker);
  if (!members.empty()) {
    KRONIKA_TRY(CheckNoneIsLeftBehind(surveys));
    Planner planner(surveys, std::move(members));
    if (planner.founded()) return planner.Plan(generation, rng);
  }
  return Fail(
      ErrorCode::kInvalidArgument,
      "none of these brokers has the cluster's metadata: specify one that still has its data "
      "directory. If there is none, bootstrap a new cluster and use `kronika restore`");
}

Generation NextGeneration(const std::vector<Survey>& surveys) {
  Generation highest{1};
  for (const Survey& survey : surveys)
    highest = std::max({highest, survey.generation, survey.hold.value_or(Hold{}).generation});
  return {highest.value + 1};
}

std::string WhatGotWorse(const RecoveryPlan& confirmed, const RecoveryPlan& now) {
  if (now.survivors != confirmed.survivors || now.given_up != confirmed.given_up)
    return "the set of surviving or abandoned brokers has changed";
  std::map<std::pair<GroupId, Uuid>, const GroupFate*> promised;
  for (const GroupFate& fate : confirmed.groups) promised[{fate.group, fate.topic_id}] = &fate;
  for (const GroupFate& fate : now.groups) {
    const auto before = promised.extract({fate.group, fate.topic_id});
    if (fate.kind == Kind::kWhole) continue;
    if (!before || before.mapped()->kind == Kind::kWhole)
      return fate.Name() + " may now lose records too";
    const GroupFate& was = *before.mapped();
    const bool less = fate.group == kMetadataGroup ? fate.last.index < was.last.index
                                                   : fate.end_offset < was.end_offset;
    // Of one term a log only grows. Under a later one other entries may stand in those places.
    if (less || fate.last.term != was.last.term || fate.dropped != was.dropped)
      return fmt::format("the best surviving replica of {} has changed", fate.Name());
  }
  return promised.empty() ? "" : promised.begin()->second->Name() + " no longer exists";
}

}  // namespace kronika::broker
