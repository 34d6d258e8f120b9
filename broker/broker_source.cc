// Reading the broker's parts; see broker_source.h.
#include "broker/broker_source.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/cluster/state_report.h"
#include "metadata/founding_advice.h"
#include "metadata/moves.h"

namespace kronika::broker {
namespace {

using admin::GroupSummary;
using admin::MemberSummary;

std::string RoleOf(const raft::NodeStatus& status) {
  const auto& learners = status.membership.learners;
  const bool learner = std::ranges::find(learners, status.self) != learners.end();
  if (learner) return "learner";
  return std::string(raft::Name(status.role));
}

struct Lag {
  Duration tick;
  std::int64_t in_sync_ms_max = 0;
};

// The leader knows how far the others are; everybody else knows only who they are.
void AddMembers(GroupSummary& out, const raft::NodeStatus& status, const Lag& lag) {
  for (const auto* list : {&status.membership.voters, &status.membership.learners}) {
    for (const auto& replica : *list) {
      out.members.push_back({.id = replica.broker, .incarnation = replica.incarnation});
    }
  }
  for (const auto& replica : status.replicas) {
    const auto found = std::ranges::find_if(out.members, [&](const MemberSummary& member) {
      return member.id == replica.id.broker && member.incarnation == replica.id.incarnation;
    });
    if (found == out.members.end()) continue;
    found->match = replica.match;
    const Duration behind = replica.ticks_since_caught_up * lag.tick;
    found->lag_ms = std::chrono::duration_cast<std::chrono::milliseconds>(behind).count();
    found->isr = replica.voter && found->lag_ms <= lag.in_sync_ms_max;
  }
}

GroupSummary Summarize(raft::Group& group, const Lag& lag) {
  const raft::NodeStatus& status = group.status();
  GroupSummary out{.id = group.id(),
                   .role = RoleOf(status),
                   .term = status.term,
                   .leader = status.leader.broker,
                   .last = status.last,
                   .commit = status.commit,
                   .applied = status.applied,
                   .durable = status.durable};
  AddMembers(out, status, lag);
  return out;
}

// What the partition's leader published is what clients are told, on every broker.
void TakePublished(GroupSummary& out, const raft::LeaderState* state) {
  if (state == nullptr) return;
  for (auto& member : out.members)
    member.isr = std::ranges::find(state->isr, member.id) != state->isr.end();
}

// Only the leader knows how far a move is.
std::optional<admin::MoveSummary> MoveOf(const metadata::PartitionRef& place,
                                         const GroupSummary& group) {
  auto places = metadata::PlacesOf(place.partition->members);
  if (!places.moving() || group.leader == kNoBroker || group.role != "leader") return std::nullopt;
  admin::MoveSummary out{.topic = group.topic,
                         .partition = group.partition,
                         .adding = std::move(places.adding),
                         .removing = std::move(places.removing)};
  for (const BrokerId added : out.adding) {
    const auto member = std::ranges::find(group.members, added, &MemberSummary::id);
    const Index match = member == group.members.end() ? Index{} : member->match;
    out.entries_left = std::max(out.entries_left, group.last.value - match.value);
  }
  return out;
}

admin::JournalSummary Summarize(const wal::JournalStatus& journal, const std::string& io) {
  return {.io = io,
          .commits = journal.commits,
          .bytes_written = journal.bytes_written,
          .files = journal.files,
          .files_free = journal.files_free,
          .files_recycled = journal.files_recycled,
          .bytes_unreleased = journal.bytes_unreleased};
}

}  // namespace

admin::Readiness BrokerSource::Ready() const {
  if (stopping_) return {.ready = false, .reason = "stopping"};
  if (!running()) return {.ready = false, .reason = "recovering from disk"};
  if (std::string reason = broker_->NotReadyReason(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  if (server_ == nullptr || !server_->serving())
    return {.ready = false, .reason = "the listeners are not open yet"};
  if (std::string reason = broker_->AwaitedLeader(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  return {.ready = true, .reason = broker_->UnreachedPeers()};
}

admin::BrokerStatus BrokerSource::Describe(const admin::StatusQuery& query) const {
  admin::BrokerStatus out{.broker = {.id = id_, .version = version_, .state = "starting"}};
  if (stopping_) out.broker.state = "stopping";
  if (!running()) return out;
  if (!stopping_) out.broker.state = broker_->decommissioned() ? "decommissioned" : "running";
  const auto image = broker_->Image();
  out.broker.directory = broker_->config().self.directory;
  out.broker.cluster = image->cluster;
  out.generation = image->generation;
  out.metadata_version = image->format_version;
  for (const BrokerId id : image->RegisteredBrokers()) {
    if (id == id_ || broker_->leadership().IsLive(id)) out.brokers.push_back(id);
  }
  out.controller = broker_->ControllerId();
  out.journal = Summarize(broker_->journal().status(), journal_io_);
  const auto& checkpoints = broker_->checkpointer().counters();
  out.checkpoints = {.completed = checkpoints.completed, .given_up = checkpoints.given_up};
  for (const auto& peer : broker_->groups().Peers()) {
    out.peers.push_back({.id = peer.id,
                         .connected = peer.connected,
                         .last_beat_ms = peer.last_beat_ms,
                         .frames_in = peer.counters.frames_in,
                         .frames_out = peer.counters.frames_out,
                         .undecodable = peer.counters.undecodable,
                         .damaged = peer.counters.damaged,
                         .misdirected = peer.counters.misdirected,
                         .not_yet = peer.counters.not_yet,
                         .address = peer.reach.address,
                         .problem = peer.reach.problem});
  }
  if (query.Wants("groups") || query.Wants("moves")) DescribeGroups(query, *image, out);
  if (query.Wants("set_aside")) out.set_aside = States(SetAside(*image));
  if (!query.Wants("consumer_groups")) return out;
  for (auto& group : broker_->ConsumerGroups()) {
    if (out.consumer_groups.size() == query.limit) break;
    if (query.WantsConsumerGroup(group.id)) out.consumer_groups.push_back(std::move(group));
  }
  return out;
}

void BrokerSource::DescribeGroups(const admin::StatusQuery& query, const metadata::Image& image,
                                  admin::BrokerStatus& out) const {
  const Lag lag{
      .tick = broker_->groups().options().tick,
      .in_sync_ms_max =
          metadata::ResolveBrokerSettings(broker_->config().broker_defaults).replica_lag_max_ms};
  broker_->groups().ForEach([&](raft::Group& group) {
    const auto place = image.FindGroup(group.id());
    if (place && place.topic->hidden) return;
    const std::string_view topic = place ? std::string_view(place.topic->name) : "";
    const std::int32_t partition = place ? place.partition->number : -1;
    const bool listed = out.groups.size() < query.limit;
    if (!query.WantsGroup(group.id(), topic, partition) || (!listed && !query.Wants("moves")))
      return;
    GroupSummary summary = Summarize(group, lag);
    if (place) {
      summary.topic = topic;
      summary.partition = partition;
      TakePublished(summary, broker_->groups().leader_states().Find(group.id()));
      if (auto move = MoveOf(place, summary)) out.moves.push_back(std::move(*move));
    }
    if (listed) out.groups.push_back(std::move(summary));
  });
}

admin::HttpAnswer BrokerSource::FoundingText() const {
  if (!running()) return {.status = 503, .body = "not while starting\n"};
  const auto text = metadata::FoundingTextOf(*broker_->Image());
  if (!text) return {.status = 503, .body = text.error().text + "\n"};
  return {.body = metadata::PrintFoundingText(*text)};
}

}  // namespace kronika::broker
