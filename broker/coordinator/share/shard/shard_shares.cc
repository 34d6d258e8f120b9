// See shard_shares.h.
#include "broker/coordinator/share/shard/shard_shares.h"

#include <memory>
#include <ranges>

#include "broker/coordinator/share/share_parts.h"

namespace kronika::broker {
namespace {

constexpr Duration kAcknowledgeTimeMax = std::chrono::seconds(10);

// Waits for the commits of one request's acknowledgements. Its timer keeps it alive.
class AckCommits final : public std::enable_shared_from_this<AckCommits> {
 public:
  AckCommits(Loop& loop, Callback<std::vector<KafkaError>> done)
      : loop_(loop), done_(std::move(done)) {}

  // Takes the outcome of the next partition.
  ShareDone Add() {
    ++missing_;
    outcomes_.push_back(KafkaError::kRequestTimedOut);
    return [self = shared_from_this(), position = outcomes_.size() - 1](KafkaError error) {
      if (!self->done_) return;
      self->outcomes_[position] = error;
      // Not inside the partition's own work, which may be its end.
      if (--self->missing_ == 0 && self->is_waiting_) self->loop_.Post([self] { self->Finish(); });
    };
  }

  void Wait() {
    if (missing_ == 0) return Finish();
    is_waiting_ = true;
    timer_ = loop_.RunAfter(kAcknowledgeTimeMax, [self = shared_from_this()] { self->Finish(); });
  }

 private:
  void Finish() {
    const auto keep_alive = shared_from_this();
    loop_.Cancel(timer_);
    if (done_) std::exchange(done_, nullptr)(std::move(outcomes_));
  }

  Loop& loop_;
  Callback<std::vector<KafkaError>> done_;
  std::vector<KafkaError> outcomes_;
  std::size_t missing_ = 0;
  bool is_waiting_ = false;
  TimerId timer_;
};

}  // namespace

ShardShares::ShardShares(Environment environment)
    : environment_(std::move(environment)),
      dead_letters_({environment_.parts.To<DeadLetterCalls>(std::mem_fn(&ShareParts::dead_letters)),
                     environment_.image, environment_.settings, environment_.topic_defaults,
                     environment_.self}),
      for_partitions_{.loop = environment_.running,
                      .log = environment_.log,
                      .image = environment_.image,
                      .defaults = environment_.settings,
                      .dead_letters = dead_letters_,
                      .gate = environment_.gate,
                      .windows = SharedLimit(environment_.running, environment_.windows),
                      .window_bytes_max = environment_.read_bytes_max,
                      .dead_letter_batches =
                          SharedLimit(environment_.running, environment_.dead_letter_batches)},
      calls_(environment_.running, environment_.partitions) {}

StuckDeadLetterSummary ShardShares::SummarizeStuckDeadLetters() const {
  const StuckDeadLetters& stuck = for_partitions_.stuck_dead_letters;
  StuckDeadLetterSummary out{.count = stuck.size()};
  for (const auto& line : stuck | std::views::take(StuckDeadLetterSummary::kLinesMax))
    out.first.insert(line);
  return out;
}

void ShardShares::Acknowledge(const Acks& acks, Callback<std::vector<KafkaError>> done) {
  const auto commits = std::make_shared<AckCommits>(loop(), std::move(done));
  for (const auto& [id, ranges] : acks.partitions) {
    ShareDone outcome = commits->Add();
    ShareLeader* leader = FindLeader(id);
    if (SharePartition* share = leader != nullptr ? leader->Find(acks.group) : nullptr) {
      share->Acknowledge(acks.holder, ranges, std::move(outcome));
    } else {
      outcome(leader != nullptr ? KafkaError::kInvalidRecordState
                                : KafkaError::kNotLeaderOrFollower);
    }
  }
  commits->Wait();
}

void ShardShares::ReleaseAll(const std::string& group, Holder holder) {
  const auto held = acquired_from_.extract(holder);
  if (!held) return;
  for (const PartitionId& id : held.mapped()) {
    if (SharePartition* share = FindShare(group, id)) share->ReleaseAll(holder);
  }
}

void ShardShares::ExtendLocks(const std::string& group, Holder holder, Duration by) {
  const auto held = acquired_from_.find(holder);
  if (held == acquired_from_.end()) return;
  for (const PartitionId& id : held->second) {
    if (SharePartition* share = FindShare(group, id)) share->ExtendLocks(holder, by);
  }
}

ShardShareFetch& ShardShares::BeginFetch(ShareFetchId id, ShardShareFetch::Request request) {
  return fetches_.try_emplace(id, *this, std::move(request)).first->second;
}

ShareLeader* ShardShares::FindLeader(const PartitionId& id) const {
  Partition* partition = environment_.partitions().Find(id.topic, id.number);
  return partition != nullptr ? partition->shares() : nullptr;
}

SharePartition* ShardShares::FindShare(const std::string& group, const PartitionId& id) const {
  ShareLeader* leader = FindLeader(id);
  return leader != nullptr ? leader->Find(group) : nullptr;
}

void ShardShares::AskCoordinator(const std::string& group, PartitionId id,
                                 ShareOpeningDone done) const {
  environment_.parts.Ask<ShareOpening>(
      [group, id](ShareParts& parts, Callback<ShareOpening> answer) {
        parts.calls.Open(group, id, std::move(answer));
      },
      [done = std::move(done)](const Result<ShareOpening>& opening) mutable {
        done(opening.value_or(ShareOpening{.error = KafkaError::kCoordinatorNotAvailable}));
      });
}

}  // namespace kronika::broker
