// What a broker says of itself to a recovery; see survivor.h.
#include <algorithm>

#include "broker/recovery/survivor.h"
#include "broker/replicas/replicas.h"
#include "metadata/controller/brokers/liveness.h"
#include "metadata/store/codec.h"
#include "metadata/store/state_machine.h"
#include "raft/group_manager.h"

namespace kronika::broker {
namespace {

// An entry that does not apply is void here as everywhere.
metadata::ImagePtr WithAll(metadata::ImagePtr image, const std::vector<raft::Entry>& entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.index <= image->applied) continue;
    auto next = metadata::WithApplied(*image, entry.index);
    if (entry.type == raft::EntryType::kData) {
      if (const auto records = metadata::DecodeRecords(entry.payload.bytes()))
        next = metadata::Apply(*image, entry.index, *records).value_or(next);
    }
    image = std::move(next);
  }
  return image;
}

// A survey leaves the broker, and no recovery keeps a token (safety rule K14).
metadata::ImagePtr WithoutTokens(const metadata::Image& image) {
  auto out = std::make_shared<metadata::Image>(image);
  out->delegation_tokens = {};
  return out;
}

SurveyedReplica DescribeLog(raft::Group& group, const std::vector<raft::Entry>& unapplied) {
  const raft::LogStart applied = group.applied_start();
  SurveyedReplica out{.group = group.id(),
                      .incarnation = group.self().incarnation,
                      .applied = {applied.term, applied.index},
                      .membership = applied.membership};
  for (const raft::Entry& entry : unapplied) {
    if (out.later.empty() || out.later.back().term != entry.term) out.later.emplace_back();
    out.later.back() = {entry.term, entry.index};
    out.changes = out.changes || entry.type == raft::EntryType::kConfig;
  }
  return out;
}

std::int64_t EndBehind(const std::vector<raft::Entry>& entries, std::int64_t end) {
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kData) continue;
    if (const auto header = wal::ParseBatchHeader(entry.payload.bytes()))
      end = header->next_offset();
  }
  return end;
}

// Transactions that begin in entries which are not applied are not counted.
void DescribeRecords(SurveyedReplica& out, const Replica& replica,
                     const std::vector<raft::Entry>& unapplied) {
  out.committed_offset = EndBehind(replica.committed_not_open(), replica.Status().high_watermark);
  out.end_offset = EndBehind(unapplied, out.committed_offset);
  for (const ActiveProducer& producer : replica.Producers())
    out.open_transactions += producer.transaction_first_offset >= 0 ? 1 : 0;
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
  return metadata ? WithAll(applied, metadata->DurableUnapplied()) : applied;
}

bool Survivor::Settled() const {
  bool settled = true;
  environment_.groups.ForEach([&](raft::Group& group) { settled = settled && group.Settled(); });
  return settled;
}

Survey Survivor::Describe() const {
  raft::GroupManager& groups = environment_.groups;
  Survey out{.cluster = environment_.cluster,
             .self = environment_.self,
             .generation = generation(),
             .hold = hold_,
             .settled = Settled() && !begins_};
  for (const auto& peer : groups.peers().All()) {
    const auto greeted = greeted_.find(peer.id);
    const bool knocks = greeted != greeted_.end() &&
                        environment_.loop.Now() - greeted->second < metadata::Liveness::kLimit;
    if (knocks || groups.peers().HeardWithin(peer.id, metadata::Liveness::kLimit))
      out.hears.push_back(peer.id);
  }
  for (const auto& [id, peer] : environment_.guard.memory().all()) out.remembered.push_back(peer);
  if (!groups.Find(kMetadataGroup)) return out;
  const metadata::ImagePtr& applied = environment_.machine.image();
  const auto& fenced = environment_.replicas.fenced();
  for (const auto& [group, why] : fenced) out.fenced.push_back(group);
  groups.ForEach([&](raft::Group& group) {
    out.term_max = std::max(out.term_max, group.status().term);
    const auto unapplied = group.DurableUnapplied();
    SurveyedReplica replica = DescribeLog(group, unapplied);
    if (group.id() == kMetadataGroup) {
      out.image = WithoutTokens(*WithAll(applied, unapplied));
    } else {
      const Replica* partition = environment_.replicas.FindGroup(group.id());
      if (partition == nullptr || fenced.contains(group.id())) return;
      replica.topic = TopicOf(group.id(), *applied, *out.image);
      DescribeRecords(replica, *partition, unapplied);
    }
    out.replicas.push_back(std::move(replica));
  });
  out.image->groups.ForEach([&](GroupId group, const metadata::GroupPlace&) {
    if (const raft::LeaderState* told = groups.leader_states().Find(group))
      out.term_max = std::max(out.term_max, told->term);
  });
  return out;
}

}  // namespace kronika::broker
