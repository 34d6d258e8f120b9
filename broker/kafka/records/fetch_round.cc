// See fetch_round.h.
#include "broker/kafka/records/fetch_round.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kronika::broker {
namespace {

// Many partitions on a slow disk would else outlast the client's request.timeout.ms.
constexpr Duration kFetchRoundMax = std::chrono::seconds(5);
// All shards together read at most so many times what the pool allows the answer.
constexpr std::size_t kReadExcessFactor = 2;

ReadOutcome ShardIsSilent() {
  return {.read = {.error = KafkaError::kNotLeaderOrFollower}};
}

void DropRecords(ReadResult& read) {
  read.records.clear();
  read.aborted.clear();
}

}  // namespace

void FetchRound::Reset(std::size_t partitions) {
  items_.clear();
  items_.reserve(partitions);
  shares_.assign(services_.shards.size(), {});
  context_.lease->Restart();
  taken_ = 0;
  bytes_read_ = 0;
  is_full_ = false;
  lacks_memory_ = false;
}

void FetchRound::Add(std::size_t target, ShardId shard, const PartitionRead& read) {
  std::vector<std::size_t>& share = shares_[shard].items;
  if (share.empty()) share.reserve(items_.capacity() / shares_.size());
  items_.push_back({.target = target, .shard = shard, .position = share.size(), .read = read});
  share.push_back(items_.size() - 1);
}

// Other fetches take from the pool while this one waits for an answer.
std::size_t FetchRound::ApplyRoom() {
  const std::size_t room = context_.lease->AnswerBytesMax();
  lacks_memory_ = lacks_memory_ || room == 0;
  rules_.bytes_max = std::min(rules_.bytes_max, room);
  return room;
}

void FetchRound::Run(const std::shared_ptr<Owner>& owner, ReadRules rules) {
  rules_ = std::move(rules);
  began_ = services_.loop->Now();
  const std::size_t room = ApplyRoom();
  const auto asked = static_cast<std::size_t>(
      std::ranges::count_if(shares_, [](const Share& share) { return !share.items.empty(); }));
  const std::size_t shards = std::max<std::size_t>(asked, 1);
  const std::size_t even_part = rules_.bytes_max / shards;
  const std::size_t most = room / shards * kReadExcessFactor;
  unanswered_ = asked;
  is_taking_ = true;
  for (ShardId shard = 0; shard < shares_.size(); ++shard) {
    if (!shares_[shard].items.empty()) AskShard(owner, shard, even_part, most);
  }
  TakeOutcomes(owner);
}

void FetchRound::AskShard(const std::shared_ptr<Owner>& owner, ShardId shard, std::size_t even_part,
                          std::size_t most) {
  std::size_t partition_max = 0;
  std::vector<PartitionRead> reads;
  reads.reserve(shares_[shard].items.size());
  for (const std::size_t item : shares_[shard].items)
    partition_max = std::max(partition_max, reads.emplace_back(items_[item].read).bytes_max);
  ReadRules rules = rules_;
  // More than its even part, so that a partition with all the records is not read in small pieces.
  rules.bytes_max = std::min(std::max(even_part, std::min(partition_max, most)), rules_.bytes_max);
  rules.first_batch_whole = !lacks_memory_;
  using Outcomes = std::vector<ReadOutcome>;
  services_.shards[shard].Ask<Outcomes>(
      [reads = std::move(reads), rules = std::move(rules), work = RemoteWork(context_.throttle)](
          ShardServices& there, Callback<Outcomes> answer) {
        Outcomes outcomes;
        work.Run(there.asker, [&] { outcomes = ReadAtOnce(there, reads, rules); });
        answer(std::move(outcomes));
      },
      [this, owner, shard](Result<Outcomes> outcomes) {
        if (is_abandoned_) return;
        const TimedWork work(is_taking_ ? std::weak_ptr<Throttle>() : context_.throttle);
        Share& share = shares_[shard];
        share.outcomes =
            outcomes ? *std::move(outcomes) : Outcomes(share.items.size(), ShardIsSilent());
        OnShardAnswered(*owner, share);
        --unanswered_;
        if (!is_taking_) TakeOutcomes(owner);
      });
}

void FetchRound::OnShardAnswered(Owner& owner, Share& share) {
  ApplyRoom();
  for (std::size_t i = 0; i < share.items.size(); ++i) {
    ReadOutcome& outcome = share.outcomes[i];
    if (outcome.was_read && rules_.watches) owner.OnWatched(items_[share.items[i]].target);
    if (lacks_memory_) DropRecords(outcome.read);
    if (!outcome.read.records.empty()) context_.lease->Hold(outcome.read.records);
  }
}

void FetchRound::TakeOutcomes(const std::shared_ptr<Owner>& owner) {
  is_taking_ = true;
  while (unanswered_ == 0 && taken_ < items_.size()) {
    const Item& item = items_[taken_];
    ReadOutcome& outcome = shares_[item.shard].outcomes[item.position];
    if (outcome.read.would_wait || (outcome.is_deferred && !is_full_)) {
      ReadAlone(owner, item, outcome);
    } else {
      Take(*owner, item, outcome);
    }
  }
  is_taking_ = false;
  if (unanswered_ == 0) owner->OnAllRead();
}

void FetchRound::ReadAlone(const std::shared_ptr<Owner>& owner, const Item& item,
                           ReadOutcome& outcome) {
  ApplyRoom();
  const bool is_late = bytes_read_ > 0 && services_.loop->Now() - began_ > kFetchRoundMax;
  ReadRules rules = rules_;
  rules.watches = false;
  rules.bytes_max = is_late ? 0 : rules_.bytes_max - std::min(rules_.bytes_max, bytes_read_);
  rules.first_batch_whole = bytes_read_ == 0 && !lacks_memory_;
  if (const std::size_t bytes = std::min(rules.bytes_max, item.read.bytes_max);
      bytes > 0 || rules.first_batch_whole)
    context_.lease->Reserve(bytes);
  ++unanswered_;
  services_.shards[item.shard].Ask<ReadOutcome>(
      [read = item.read, rules = std::move(rules)](ShardServices& there,
                                                   Callback<ReadOutcome> answer) {
        ReadWaiting(there, read, rules, std::move(answer));
      },
      [this, owner, &outcome](Result<ReadOutcome> answer) {
        if (is_abandoned_) return;
        const TimedWork work(is_taking_ ? std::weak_ptr<Throttle>() : context_.throttle);
        const bool was_deferred = outcome.is_deferred;
        outcome = answer ? *std::move(answer) : ShardIsSilent();
        context_.lease->Hold(outcome.read.records);
        if (was_deferred && bytes_read_ > 0 && outcome.read.records.empty()) is_full_ = true;
        --unanswered_;
        if (!is_taking_) TakeOutcomes(owner);
      });
}

void FetchRound::Take(Owner& owner, const Item& item, ReadOutcome& outcome) {
  ++taken_;
  const std::size_t bytes = TotalSize(outcome.read.records);
  if (bytes_read_ == 0 ||
      (bytes <= item.read.bytes_max && bytes_read_ + bytes <= rules_.bytes_max)) {
    bytes_read_ += bytes;
  } else {
    context_.lease->Drop(outcome.read.records);
    outcome.read.aborted.clear();
  }
  owner.OnRead(item.target, outcome);
}

}  // namespace kronika::broker
