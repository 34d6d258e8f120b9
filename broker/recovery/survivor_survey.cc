// What a broker says of itself to a recovery; see survivor.h.
#include <algorithm>
#include <utility>

#include "broker/recovery/survivor.h"
#include "metadata/controller/brokers/liveness.h"
#include "metadata/store/codec.h"
#include "metadata/store/logged_image.h"
#include "metadata/store/state_machine.h"
#include "raft/group_manager.h"

namespace kronika::broker {
namespace {

// A survey leaves the broker, and no recovery keeps a token (safety rule K14).
metadata::ImagePtr WithoutTokens(const metadata::Image& image) {
  auto out = std::make_shared<metadata::Image>(image);
  out->delegation_tokens = {};
  return out;
}

// Entries that are not committed may have deleted it.
Uuid TopicOf(GroupId group, const metadata::Image& applied, const metadata::Image& whole) {
  const metadata::GroupPlace* place = whole.groups.Find(group);
  if (place == nullptr) place = applied.groups.Find(group);
  return place == nullptr ? Uuid{} : place->topic;
}

}  // namespace

metadata::ImagePtr Survivor::ImageOfLog() const {
  raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  const metadata::ImagePtr& applied = environment_.machine.image();
  return metadata ? metadata::WithEntries(applied, metadata->applied().DurableUnapplied())
                  : applied;
}

void Survivor::Describe(Callback<Survey> done) {
  auto join = [this, hold = hold_, image = environment_.machine.image(), was_beginning = begins_,
               done = std::move(done)](std::vector<Result<ShardSurvey>> answers) mutable {
    // The shards may have answered before they froze.
    if (hold != hold_) return Describe(std::move(done));
    std::vector<ShardSurvey> shards;
    for (Result<ShardSurvey>& answer : answers) {
      if (!answer) return done(Fail(ErrorCode::kBusy, answer.error().text));
      shards.push_back(std::move(*answer));
    }
    Survey survey = JoinSurveys(std::move(shards));
    // A later image may add or remove replicas.
    if (was_beginning || image != environment_.machine.image()) survey.settled = false;
    done(std::move(survey));
  };
  environment_.shards.AskAll<ShardSurvey>(
      [](ShardSurvivor& shard, Callback<ShardSurvey> answer) { shard.Describe(std::move(answer)); },
      scope_.Guard(std::move(join)));
}

Survey Survivor::JoinSurveys(std::vector<ShardSurvey> shards) const {
  raft::GroupManager& groups = environment_.groups;
  Survey out{.cluster = environment_.cluster,
             .self = environment_.self,
             .generation = generation(),
             .hold = hold_,
             .settled = !begins_ && std::ranges::all_of(shards, &ShardSurvey::settled)};
  for (const auto& peer : groups.peers().All()) {
    const auto greeted = greeted_.find(peer.id);
    const bool knocks = greeted != greeted_.end() &&
                        environment_.loop.Now() - greeted->second < metadata::Liveness::kLimit;
    if (knocks || groups.peers().HeardWithin(peer.id, metadata::Liveness::kLimit))
      out.hears.push_back(peer.id);
  }
  for (const auto& [id, peer] : environment_.guard.memory().all()) out.remembered.push_back(peer);
  raft::Group* metadata = groups.Find(kMetadataGroup);
  if (metadata == nullptr) return out;
  const metadata::ImagePtr& applied = environment_.machine.image();
  const auto unapplied = metadata->applied().DurableUnapplied();
  out.image = WithoutTokens(*metadata::WithEntries(applied, unapplied));
  out.replicas.push_back(DescribeLog(*metadata, unapplied));
  for (ShardSurvey& shard : shards) {
    out.term_max = std::max(out.term_max, shard.term_max);
    out.fenced.insert(out.fenced.end(), shard.fenced.begin(), shard.fenced.end());
    out.offline.merge(shard.offline);
    for (SurveyedReplica& replica : shard.replicas) {
      replica.topic = TopicOf(replica.group, *applied, *out.image);
      out.replicas.push_back(std::move(replica));
    }
  }
  std::ranges::sort(out.fenced);
  std::ranges::sort(out.replicas, {}, &SurveyedReplica::group);
  out.image->groups.ForEach([&](GroupId group, const metadata::GroupPlace&) {
    if (const raft::LeaderState* told = groups.leader_states().Find(group))
      out.term_max = std::max(out.term_max, told->term);
  });
  return out;
}

}  // namespace kronika::broker
