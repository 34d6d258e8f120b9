// See share_fetch_call.h.
#include "broker/kafka/api/share_fetch_call.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/kafka/rights/needs.h"
#include "broker/model/topic_traffic.h"

namespace kronika::broker {
namespace {

constexpr Duration kWaitInTurn = std::chrono::milliseconds(100);
// Beyond max_wait_ms, for records that are on their way: else a short wait would never get any.
constexpr Duration kShareOvertimeMax = std::chrono::seconds(1);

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
      shards_(services.share_sessions->shards()),
      broker_(services.share_sessions->watch()),
      context_(context),
      session_(session),
      group_(session->key.group),
      reply_(std::move(reply)),
      id_(services.share_sessions->NextFetchId()),
      asked_(BudgetOf(request, services)),
      deadline_(services.loop->Now() + std::chrono::milliseconds(std::max(request.max_wait_ms, 0))),
      fetches_(request.share_session_epoch != kCloseShareSession && request.max_records > 0 &&
               !session->partitions.empty()) {
  if (!fetches_) return;
  const std::set<PartitionId>& all = session->partitions;
  const auto first = std::next(all.begin(), static_cast<long>(session->fetches++ % all.size()));
  for (auto it = first; it != all.end(); ++it) AddTarget(*it);
  for (auto it = all.begin(); it != first; ++it) AddTarget(*it);
}

// A reply that is dropped closes its connection, which must not tell this call any more.
ShareFetchCall::~ShareFetchCall() {
  Leave();
  EndInShards();
}

void ShareFetchCall::AddTarget(const PartitionId& partition) {
  const ShardId shard = shards_.map().Of(partition);
  const auto known = std::ranges::find(parts_, shard, &Part::shard);
  (known != parts_.end() ? *known : parts_.emplace_back(shard)).partitions.push_back(partition);
}

void ShareFetchCall::Start(ShareAcks acks) {
  const auto session = session_.lock();
  session->end_fetch = [call = weak_from_this()] {
    if (const auto self = call.lock()) self->StopFetching();
  };
  context_.connection->waiting.Join(*this);
  BeginInShards(session->holder, acks);
  Acknowledge(services_, context_, *session, std::move(acks),
              [self = shared_from_this()](ShareAcks outcomes) {
                self->acks_ = std::move(outcomes);
                self->acknowledged_ = true;
                self->turn_ends_ = self->services_.loop->Now() + kWaitInTurn;
                self->BeginRound();
              });
}

void ShareFetchCall::BeginInShards(Holder holder, const ShareAcks& acks) {
  std::set<PartitionId> with_acks;
  for (const auto& [id, partition] : acks) {
    if (!partition.acks.empty()) with_acks.insert(id);
  }
  const auto acknowledged = std::make_shared<const std::set<PartitionId>>(std::move(with_acks));
  const auto wake = [call = weak_from_this()] {
    if (const auto self = call.lock()) self->BeginRoundSoon();
  };
  for (Part& part : parts_) {
    part.has_begun = !shards_[part.shard].is_silent();
    if (!part.has_begun) continue;
    ShardShareFetch::Request request{group_, holder, asked_, part.partitions};
    shards_[part.shard].Send(
        [id = id_, request = std::move(request), acknowledged, wake](ShardShares& shard) mutable {
          request.wake = CallAcross(shard.main(), wake);
          ShardShareFetch& fetch = shard.BeginFetch(id, std::move(request));
          if (!acknowledged->empty()) fetch.ConfirmAhead(*acknowledged);
        });
  }
}

void ShareFetchCall::EndInShards() {
  if (broker_.ended()) return;
  for (const Part& part : std::exchange(parts_, {})) {
    if (part.has_begun)
      shards_[part.shard].Send([id = id_](ShardShares& shard) { shard.EndFetch(id); });
  }
}

void ShareFetchCall::BeginRound() {
  if (ended_ || !acknowledged_ || broker_.ended()) return;
  repeats_round_ = round_.has_value();
  if (round_) return;
  const auto keep_alive = shared_from_this();
  const rights::Access access(services_, context_, kafka::ShareFetchRequest::kApiKey);
  if (!access.Shows(rights::ShareFetchNeeds::kGroup, group_)) return Answer(0);
  ++rounds_begun_;
  findings_.clear();
  round_ = {
      .fetches = fetches_, .budget = asked_, .is_in_turn = services_.loop->Now() < turn_ends_};
  context_.lease->Restart();
  const std::size_t room = context_.lease->AnswerBytesMax();
  round_->lacks_memory = room == 0;
  std::size_t& bytes_max = round_->budget.bytes_max;
  bytes_max = std::min(bytes_max, room);
  if (const auto throttle = context_.throttle.lock())
    bytes_max = std::min(bytes_max, throttle->FetchBytesMax());
  Visit(0, access);
}

void ShareFetchCall::BeginRoundSoon() {
  if (ended_ || std::exchange(round_is_posted_, true)) return;
  services_.loop->Post([self = shared_from_this()] {
    self->round_is_posted_ = false;
    if (self->ended_) return;
    const TimedWork work(self->context_.throttle);
    self->BeginRound();
  });
}

void ShareFetchCall::Visit(std::size_t part, const rights::Access& access) {
  if (part == parts_.size()) return EndRound();
  if (!parts_[part].has_begun)
    return OnVisited(part, Fail(ErrorCode::kUnavailable, "the shard is stalled"));
  std::vector<KafkaError> refusals;
  for (const PartitionId& id : parts_[part].partitions)
    refusals.push_back(RefusalOfShare(access, id));
  const ShareBudget& budget = round_->budget;
  if (round_->fetches && !round_->lacks_memory && !budget.full())
    context_.lease->Reserve(budget.bytes_max - budget.bytes);
  using Outcome = ShardShareFetch::Outcome;
  shards_[parts_[part].shard].Ask<Outcome>(
      [id = id_, round = *round_, refusals = std::move(refusals)](ShardShares& shard,
                                                                  Callback<Outcome> answer) {
        answer(shard.fetch(id).Visit(round, refusals));
      },
      [self = shared_from_this(), number = rounds_begun_, part](Result<Outcome> outcome) {
        if (self->round_ && self->rounds_begun_ == number)
          self->OnVisited(part, std::move(outcome));
      });
}

void ShareFetchCall::OnVisited(std::size_t part, Result<ShardShareFetch::Outcome> outcome) {
  if (!outcome) {
    TakeBackFrom(parts_[part]);  // a silent shard may yet lock records
    outcome = ShardShareFetch::Outcome{*round_};
    outcome->round.must_answer = true;
    for (const PartitionId& id : parts_[part].partitions)
      outcome->findings.push_back({id, {KafkaError::kNotLeaderOrFollower}});
  }
  round_ = outcome->round;
  Slices none;
  context_.lease->Hold(none);  // ends the reservation, also if nothing was found
  for (ShareFinding& finding : outcome->findings) {
    context_.lease->Hold(finding.records.batches);
    findings_.push_back(std::move(finding));
  }
  Visit(part + 1, rights::Access(services_, context_, kafka::ShareFetchRequest::kApiKey));
}

// A client that gets an error at once asks again at once, so it should know where else to go.
bool ShareFetchCall::KnowsAnotherLeader(const ShareFinding& finding) const {
  if (finding.error.code != KafkaError::kNotLeaderOrFollower) return false;
  const PartitionId& id = finding.partition;
  const BrokerId other = services_.leadership->Find(id.topic, id.number).leader;
  return other != kNoBroker && other != services_.broker;
}

void ShareFetchCall::EndRound() {
  const ShareRound round = *std::exchange(round_, std::nullopt);
  const Instant now = services_.loop->Now();
  const bool soon = round.expected > 0 || round.is_opening || round.lacks_memory;
  const Instant end = soon ? deadline_ + kShareOvertimeMax : deadline_;
  if (!round.fetches || round.budget.records > 0 || round.must_answer || !round.has_usable ||
      now >= end ||
      std::ranges::any_of(findings_, std::bind_front(&ShareFetchCall::KnowsAnotherLeader, this)))
    return Answer(round.budget.bytes);
  Instant next = std::min(end, round.retry_at);
  if (round.expected > 0 && round.is_in_turn) next = std::min(next, turn_ends_);
  if (now < deadline_) next = std::min(next, deadline_);
  services_.loop->Cancel(timer_);
  timer_ = services_.loop->RunAt(next, [self = shared_from_this()] { self->BeginRound(); });
  if (repeats_round_) BeginRoundSoon();
  if (!round.lacks_memory) return;
  context_.lease->Wait([call = weak_from_this()] {
    if (const auto self = call.lock()) self->BeginRound();
  });
}

void ShareFetchCall::TakeBackFrom(const Part& part) const {
  if (broker_.ended() || !part.has_begun) return;
  shards_[part.shard].Send([id = id_](ShardShares& shard) { shard.fetch(id).TakeBack(); });
}

void ShareFetchCall::AbandonRound() {
  if (!std::exchange(round_, std::nullopt)) return;
  findings_.clear();
  context_.lease->Release();
  for (const Part& part : parts_) TakeBackFrom(part);
}

void ShareFetchCall::StopFetching() {
  if (!std::exchange(fetches_, false)) return;
  AbandonRound();
  BeginRoundSoon();
}

void ShareFetchCall::OnChanged() {
  const auto keep_alive = shared_from_this();
  End();
}

void ShareFetchCall::End() {
  ended_ = true;
  AbandonRound();
  context_.lease->StopWaiting();
  Leave();
  services_.loop->Cancel(timer_);
  EndInShards();
}

void ShareFetchCall::Answer(std::size_t bytes) {
  End();
  std::map<PartitionId, ShareFinding*> told;
  for (const auto& [id, partition] : acks_) told.emplace(id, nullptr);
  for (ShareFinding& finding : findings_) told[finding.partition] = &finding;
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
