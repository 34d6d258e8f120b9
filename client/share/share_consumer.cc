// ShareConsumer; see share_consumer.h.
#include "client/share/share_consumer.h"

#include <algorithm>
#include <utility>

namespace kronika::client {
namespace {

// At all leaders together, so no record waits longer for an idle consumer.
constexpr Milliseconds kShareRoundWait{300};

}  // namespace

ShareConsumer::ShareConsumer(Cluster& cluster, std::string group, std::string topic,
                             OnAcknowledged on_acknowledged)
    : cluster_(cluster),
      topic_(std::move(topic)),
      on_acknowledged_(std::move(on_acknowledged)),
      member_(cluster, std::move(group), topic_) {}

bool ShareConsumer::MayHeal(const Error& error) {
  const kafka::KafkaError answered = KafkaErrorOf(error);
  if (answered != kafka::KafkaError::kNone)
    return kafka::IsRetriable(answered) || answered == kafka::KafkaError::kUnknownMemberId;
  return error.code == ErrorCode::kIo || error.code == ErrorCode::kTimedOut ||
         error.code == ErrorCode::kUnavailable;
}

Status ShareConsumer::Poll(const ShareLimits& limits, const OnShareRecord& on_record) {
  if (stale_) KRONIKA_TRY(FindLeaders());
  // Leaders serve a member also while its coordinator is away.
  const Status beat = member_.Beat();
  if (!beat && !MayHeal(beat.error())) return beat;
  AssignSessions();
  if (leaders_ > 0) {
    KRONIKA_TRY(FetchFromNext(limits, on_record));
  } else {
    KRONIKA_TRY(beat);
    stale_ = true;  // the assignment may be of a new topic with this name
    Pause(cluster_.options().retry_pause);
  }
  if (all_led_) return {};
  stale_ = true;
  return Fail(ErrorCode::kUnavailable, "not every partition has a leader", "topic " + topic_);
}

Status ShareConsumer::FindLeaders() {
  KRONIKA_ASSIGN(auto info, cluster_.DescribeTopic(topic_));
  if (info.id != info_.id) {
    for (auto& [broker, session] : sessions_) session.Close();
    sessions_.clear();
  }
  info_ = std::move(info);
  stale_ = false;
  return {};
}

void ShareConsumer::AssignSessions() {
  std::map<std::int32_t, std::set<std::int32_t>> by_leader;
  all_led_ = true;
  for (const std::int32_t index : member_.PartitionsOf(info_.id)) {
    const PartitionInfo* partition = info_.Find(index);
    if (partition == nullptr || partition->leader < 0) {
      all_led_ = false;
      continue;
    }
    by_leader[partition->leader].insert(index);
    sessions_.try_emplace(partition->leader,
                          ShareSession::Setup{cluster_, member_, on_acknowledged_,
                                              partition->leader, topic_, info_.id});
  }
  leaders_ = static_cast<std::int32_t>(by_leader.size());
  for (auto& [broker, session] : sessions_) {
    session.Assign(std::move(by_leader[broker]));
    if (session.HasStrayAcknowledgements()) session.Commit();
  }
}

Status ShareConsumer::FetchFromNext(const ShareLimits& limits, const OnShareRecord& on_record) {
  auto next = sessions_.upper_bound(asked_last_);
  while (next == sessions_.end() || !next->second.has_partitions())
    next = next == sessions_.end() ? sessions_.begin() : std::next(next);
  asked_last_ = next->first;
  const Milliseconds wait =
      empty_fetches_ >= leaders_ ? kShareRoundWait / leaders_ : Milliseconds(0);
  empty_fetches_ = std::min(empty_fetches_ + 1, 2 * leaders_);
  Status fetched = next->second.Fetch(limits, wait, [&](const ShareRecord& record) {
    empty_fetches_ = 0;
    given_by_[record.partition] = asked_last_;
    on_record(record);
  });
  if (!fetched) {
    empty_fetches_ = 0;
    stale_ = true;
  }
  return fetched;
}

void ShareConsumer::Acknowledge(std::int32_t partition, std::int64_t offset, AcknowledgeType type) {
  const auto session = sessions_.find(given_by_.at(partition));
  if (session != sessions_.end()) return session->second.Acknowledge(partition, offset, type);
  on_acknowledged_(
      {.partition = partition,
       .offsets = {offset},
       .outcome = Fail(ErrorCode::kNotFound, "the topic was deleted", "topic " + topic_)});
}

void ShareConsumer::Commit() {
  for (auto& [broker, session] : sessions_) session.Commit();
}

void ShareConsumer::Close() {
  for (auto& [broker, session] : sessions_) session.Close();
  IgnoreError(member_.Leave(), "the group drops a silent member by itself");
}

}  // namespace kronika::client
