// See share_fetch_call.h.
#include "broker/kafka/api/share_fetch_call.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/coordinator/share/share_calls.h"
#include "broker/kafka/rights/needs.h"
#include "broker/model/topic_traffic.h"

namespace kronika::broker {
namespace {

constexpr Duration kWaitInTurn = std::chrono::milliseconds(100);
// Beyond max_wait_ms, for records that are on their way: else a short wait would never get any.
constexpr Duration kShareOvertimeMax = std::chrono::seconds(1);
constexpr Duration kFindAgainAfter = std::chrono::milliseconds(100);

// Java's consumer throws at most other codes.
ShareError ErrorOfOpening(KafkaError error) {
  if (error == KafkaError::kNone || error == KafkaError::kNotLeaderOrFollower) return {};
  if (error == KafkaError::kPolicyViolation) {
    return {KafkaError::kUnknownServerError,
            "this partition has reached its limit of 1,000 share groups: delete unused groups"};
  }
  return {KafkaError::kOffsetNotAvailable, error == KafkaError::kOffsetNotAvailable
                                               ? "the topic is being restored"
                                               : "the group coordinator has not confirmed that the "
                                                 "share group subscribes to this partition; retry"};
}

// An answer without an error would say that the group gets whatever is written to the partition
// from now on (safety rule Q10).
void MarkUnopened(ShareError& error) {
  if (error) return;
  error = {KafkaError::kOffsetNotAvailable,
           "the share group's start offset is not committed yet; retry"};
}

ShareBudget BudgetOf(const kafka::ShareFetchRequest& request, const Services& services) {
  const std::int32_t bytes_max = std::min(request.max_bytes, services.settings.fetch_bytes_max);
  return {.records_max = request.max_records,
          .strict = request.share_acquire_mode == kRecordLimitMode,
          .bytes_max = static_cast<std::size_t>(std::max(bytes_max, 0))};
}

void PutAcquired(AcquiredRecords records, kafka::ShareFetchResponse::Partition& out,
                 TopicTraffic::Counts& traffic) {
  for (const auto& [offsets, delivery_count] : records.ranges) {
    out.acquired_records.push_back({.first_offset = offsets.first,
                                    .last_offset = offsets.end - 1,
                                    .delivery_count = delivery_count});
    traffic.fetched_records += static_cast<std::uint64_t>(offsets.size());
  }
  traffic.fetched_bytes += TotalSize(records.batches);
  out.records = std::move(records.batches);
}

}  // namespace

ShareFetchCall::ShareFetchCall(const Services& services, const RequestContext& context,
                               const kafka::ShareFetchRequest& request,
                               const std::shared_ptr<ShareSession>& session,
                               Reply<kafka::ShareFetchResponse> reply)
    : services_(services),
      context_(context),
      session_(session),
      group_(session->key.group),
      reply_(std::move(reply)),
      asked_(BudgetOf(request, services)),
      deadline_(services.loop->Now() + std::chrono::milliseconds(std::max(request.max_wait_ms, 0))),
      fetches_(request.share_session_epoch != kCloseShareSession && request.max_records > 0 &&
               !session->partitions.empty()) {
  if (!fetches_) return;
  const std::set<PartitionId>& all = session->partitions;
  const auto first = std::next(all.begin(), static_cast<long>(session->fetches++ % all.size()));
  for (auto it = first; it != all.end(); ++it) targets_.emplace_back(*this, *it);
  for (auto it = all.begin(); it != first; ++it) targets_.emplace_back(*this, *it);
}

void ShareFetchCall::Start(ShareAcks acks) {
  const auto session = session_.lock();
  session->end_fetch = [call = weak_from_this()] {
    if (const auto self = call.lock()) self->StopFetching();
  };
  context_.connection->waiting.Join(*this);
  ConfirmAhead(acks);
  Acknowledge(services_, context_, *session, std::move(acks),
              [self = shared_from_this()](ShareAcks outcomes) {
                self->acks_ = std::move(outcomes);
                self->acknowledged_ = true;
                self->turn_ends_ = self->services_.loop->Now() + kWaitInTurn;
                self->Look();
              });
}

// While the acknowledgements are committed, the other partitions can ask their quorums.
void ShareFetchCall::ConfirmAhead(const ShareAcks& acks) {
  const auto has_acks = [](const auto& it) { return !it.second.acks.empty(); };
  if (std::ranges::none_of(acks, has_acks)) return;
  std::int64_t expected = 0;
  for (Target& target : targets_) {
    Partition* partition = services_.partitions->Find(target.id.topic, target.id.number);
    ShareLeader* leader = partition != nullptr ? partition->shares() : nullptr;
    if (leader == nullptr) continue;
    target.arrived = leader->Now();
    SharePartition* share = expected < asked_.records_max ? leader->Find(group_) : nullptr;
    const std::int64_t backlog = share != nullptr ? share->Backlog() : 0;
    const auto own = acks.find(target.id);
    if (backlog > 0 && (own == acks.end() || !has_acks(*own))) Confirm(target, *leader);
    expected += backlog;
  }
}

void ShareFetchCall::Look() {
  if (ended_ || !acknowledged_) return;
  const auto keep_alive = shared_from_this();
  const rights::Access access(services_, context_, kafka::ShareFetchRequest::kApiKey);
  if (!access.Shows(rights::ShareFetchNeeds::kGroup, group_)) return Answer(0);
  if (!fetches_) return AnswerWithoutRecords(access);
  Round round{.access = access, .budget = asked_};
  context_.lease->Restart();
  const std::size_t room = context_.lease->AnswerBytesMax();
  round.lacks_memory = room == 0;
  round.budget.bytes_max = std::min(round.budget.bytes_max, room);
  if (const auto throttle = context_.throttle.lock())
    round.budget.bytes_max = std::min(round.budget.bytes_max, throttle->FetchBytesMax());
  for (Target& target : targets_) LookAt(target, round);
  const Instant now = services_.loop->Now();
  const bool soon = round.expected > 0 || round.is_opening || round.lacks_memory;
  const Instant end = soon ? deadline_ + kShareOvertimeMax : deadline_;
  if (round.budget.records > 0 || round.must_answer || !round.has_usable || now >= end) {
    for (Target* target : round.unopened) MarkUnopened(target->error);
    return Answer(round.budget.bytes);
  }
  Instant next = end;
  if (round.expected > 0 && now < turn_ends_) next = turn_ends_;
  for (const Target& target : targets_) {
    if (target.find_again_at > now) next = std::min(next, target.find_again_at);
  }
  if (now < deadline_) next = std::min(next, deadline_);
  services_.loop->Cancel(timer_);
  timer_ = services_.loop->RunAt(next, [self = keep_alive] { self->Look(); });
  if (!round.lacks_memory) return;
  context_.lease->Wait([call = weak_from_this()] {
    if (const auto self = call.lock()) self->Look();
  });
}

void ShareFetchCall::LookAt(Target& target, Round& round) {
  const auto leader = FindShareLeader(services_, round.access, target.id);
  if (!leader) {
    target.Leave();  // only the first that waits is woken
    target.error = {leader.error()};
    if (leader.error() != KafkaError::kNotLeaderOrFollower) return;
    // A client that gets an error at once asks again at once, so it should know where else to go.
    const BrokerId other = services_.leadership->Find(target.id.topic, target.id.number).leader;
    round.must_answer = round.must_answer || (other != kNoBroker && other != services_.broker);
    round.has_usable = true;
    target.find_again_at = services_.loop->Now() + kFindAgainAfter;
    return;
  }
  round.has_usable = true;
  SharePartition* share = Find(target, **leader);
  round.is_opening = round.is_opening || target.opening;
  if (share == nullptr) return round.unopened.push_back(&target);
  if (asked_.bytes_max == 0) return;  // as in Kafka, not even a first batch
  if (round.lacks_memory) return target.Leave();
  share->Join(target);
  const bool is_confirmed = IsConfirmed(target, **leader);
  const std::int64_t backlog = round.budget.full() ? 0 : share->Backlog();
  if (backlog == 0) return;
  const bool has_none = round.budget.records == 0;
  const bool in_turn = has_none && services_.loop->Now() < turn_ends_;
  if (!is_confirmed && has_none && (!in_turn || round.expected < asked_.records_max))
    Confirm(target, **leader);
  if (!is_confirmed || (in_turn && round.expected > 0)) {
    round.expected += backlog;
    return;
  }
  const auto session = session_.lock();
  SharePartition::Acquisition got = share->Acquire(session->holder, round.budget);
  if (got.more_soon) round.expected += backlog;
  if (!got.records.ranges.empty()) session->acquired_from.insert(target.id);
  context_.lease->Hold(got.records.batches);
  target.records = std::move(got.records);
  target.error = {got.error};
  round.must_answer = round.must_answer || got.error != KafkaError::kNone;
}

SharePartition* ShareFetchCall::Find(Target& target, ShareLeader& leader) {
  if (SharePartition* share = leader.Find(group_)) {
    target.error = {};
    return share;
  }
  if (target.opening || services_.loop->Now() < target.find_again_at) return nullptr;
  target.opening = true;
  const auto ask = [&](ShareOpeningDone done) {
    services_.share_calls->Open(group_, target.id, std::move(done));
  };
  leader.Open(group_, ask, [call = weak_from_this(), &target](KafkaError error) {
    const auto self = call.lock();
    if (!self || self->ended_) return;
    target.opening = false;
    target.error = ErrorOfOpening(error);
    if (error != KafkaError::kNone)
      target.find_again_at = self->services_.loop->Now() + kFindAgainAfter;
    self->LookSoon();
  });
  return nullptr;
}

bool ShareFetchCall::IsConfirmed(Target& target, const ShareLeader& leader) {
  const ShareLeader::Mark now = leader.Now();
  if (!target.arrived || target.arrived->term != now.term) target.arrived = now;
  return target.confirmed || leader.CommittedSince(*target.arrived);
}

void ShareFetchCall::Confirm(Target& target, ShareLeader& leader) {
  if (std::exchange(target.confirming, true)) return;
  leader.Confirm([call = weak_from_this(), &target](bool leads) {
    const auto self = call.lock();
    if (!self) return;
    target.confirmed = leads;
    target.confirming = false;
    if (leads) self->LookSoon();
  });
}

void ShareFetchCall::LookSoon() {
  if (ended_ || std::exchange(look_is_posted_, true)) return;
  services_.loop->Post([self = shared_from_this()] {
    self->look_is_posted_ = false;
    if (self->ended_) return;
    const TimedWork work(self->context_.throttle);
    self->Look();
  });
}

void ShareFetchCall::StopFetching() {
  fetches_ = false;
  LookSoon();
}

void ShareFetchCall::OnChanged() {
  const auto keep_alive = shared_from_this();
  End();
}

void ShareFetchCall::End() {
  ended_ = true;
  context_.lease->StopWaiting();
  Leave();
  services_.loop->Cancel(timer_);
  for (Target& target : targets_) target.Leave();
}

void ShareFetchCall::AnswerWithoutRecords(const rights::Access& access) {
  for (Target& target : targets_) {
    const auto leader = FindShareLeader(services_, access, target.id);
    if (!leader) target.error = {leader.error()};
    if (leader && (*leader)->Find(group_) == nullptr) MarkUnopened(target.error);
  }
  Answer(0);
}

void ShareFetchCall::Answer(std::size_t bytes) {
  End();
  std::map<PartitionId, Target*> told;
  for (const auto& [id, partition] : acks_) told.emplace(id, nullptr);
  for (Target& target : targets_) {
    if (target.error || !target.records.ranges.empty()) told[target.id] = &target;
  }
  kafka::ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = LockDurationMs(services_, group_);
  for (const auto& [id, target] : told) {
    auto& out = AddSharePartition(response, id);
    if (const auto acks = acks_.find(id); acks != acks_.end()) {
      out.acknowledge_error_code = acks->second.error.code;
      out.acknowledge_error_message = TextOf(acks->second.error);
    }
    if (target != nullptr) {
      out.error_code = target->error.code;
      out.error_message = TextOf(target->error);
    } else {
      out.error_code = ErrorIfUnknown(*services_.metadata->Image(), id);
    }
    if (target != nullptr && !target->records.ranges.empty())
      PutAcquired(std::move(target->records), out, context_.traffic->Of(id.topic));
    if (out.error_code == KafkaError::kNotLeaderOrFollower ||
        out.acknowledge_error_code == KafkaError::kNotLeaderOrFollower)
      AddShareLeaderHint(services_, context_, id, response);
  }
  if (const auto throttle = context_.throttle.lock(); throttle && bytes > 0)
    throttle->Charge(metadata::QuotaType::kFetch, static_cast<double>(bytes));
  ExtendLocksByPause(services_, context_, session_);
  reply_(response);
}

}  // namespace kronika::broker
