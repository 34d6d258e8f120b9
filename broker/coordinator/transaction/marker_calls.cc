#include "broker/coordinator/transaction/marker_calls.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

using namespace std::chrono_literals;

// The time limit starts short, for a leader that hangs, and grows, for one whose disks are slow.
constexpr Duration kPatienceFirst = 2s;
constexpr Duration kPatienceMax = 16s;
constexpr Duration kPauseStep = 10ms;
// The pause grows up to this many steps. By then 12 s have passed, and the log is told.
constexpr int kFailuresMax = 50;
constexpr Duration kBlockedReportInterval = 5s;

// On the shard's loop.
void AppendMarkerInEpoch(Partitions& replicas, const MarkersPayload::Target& target,
                         const TransactionMarker& marker, Callback<KafkaError> done) {
  Partition* replica = replicas.FindStored(target.partition.topic, target.partition.number);
  if (replica == nullptr) return done(KafkaError::kNotLeaderOrFollower);
  if (replica->Status().leader_epoch != target.leader_epoch &&
      !KRONIKA_PLANTED("marker-in-any-epoch"))
    return done(KafkaError::kNotLeaderOrFollower);
  replica->AppendMarker(
      marker, [done = std::move(done)](const AppendResult& result) mutable { done(result.error); });
}

}  // namespace

MarkerCalls::MarkerCalls(Environment environment) : environment_(std::move(environment)) {
  rpc::WriteMarkers::Serve(environment_.calls, std::bind_front(&MarkerCalls::Write, this));
}

void MarkerCalls::Send(MarkerJob job) {
  const auto progress = std::make_shared<Progress>(Progress{job.order.partitions.Ids()});
  Route({.job = std::make_shared<const MarkerJob>(std::move(job)),
         .progress = progress,
         .partitions = {progress->unmarked.begin(), progress->unmarked.end()},
         .patience = kPatienceFirst});
}

void MarkerCalls::Route(Attempt attempt) {
  const auto job = attempt.job;
  if (job->coordinator.expired()) return;
  const metadata::ImagePtr image = environment_.image();
  const bool proves_deletion = image->applied >= job->order.partitions.metadata_index;
  std::map<BrokerId, std::vector<MarkersPayload::Target>> by_leader;
  std::vector<PartitionId> deleted;
  std::vector<PartitionId> leaderless;
  for (const PartitionId& partition : std::exchange(attempt.partitions, {})) {
    const auto led = environment_.leadership.Find(partition.topic, partition.number);
    const auto topic = image->FindStoredTopic(partition.topic);
    if (proves_deletion && !topic) {
      deleted.push_back(partition);
      attempt.progress->unmarked.erase(partition);
    } else if (led.leader == kNoBroker) {
      leaderless.push_back(partition);
    } else {
      by_leader[led.leader].push_back({partition, led.leader_epoch});
    }
  }
  for (auto& [leader, targets] : by_leader) Ask(leader, attempt, std::move(targets));
  attempt.partitions = std::move(leaderless);
  Retry(std::move(attempt), KafkaError::kLeaderNotAvailable);
  if (!deleted.empty() && !job->coordinator.expired()) job->marked(deleted);
}

void MarkerCalls::Ask(BrokerId leader, Attempt attempt,
                      std::vector<MarkersPayload::Target> targets) {
  for (const auto& target : targets) attempt.partitions.push_back(target.partition);
  const MarkersPayload payload{.process_nonce = environment_.process_nonce,
                               .number = ++calls_sent_,
                               .marker = attempt.job->order.marker,
                               .targets = std::move(targets)};
  const Duration patience = attempt.patience;
  rpc::WriteMarkers::Send(
      environment_.calls, leader, payload, patience,
      [this, attempt = std::move(attempt)](const Result<Slice>& answer) mutable {
        OnAnswer(std::move(attempt), answer);
      });
}

void MarkerCalls::OnAnswer(Attempt attempt, const Result<Slice>& answer) {
  const auto job = attempt.job;
  if (job->coordinator.expired()) return;
  if (!answer && answer.error().code == ErrorCode::kTimedOut)
    attempt.patience = std::min(2 * attempt.patience, kPatienceMax);
  const auto asked = std::exchange(attempt.partitions, {});
  const auto errors = DecodeErrors(answer, asked.size(), KafkaError::kBrokerNotAvailable);
  std::vector<PartitionId> marked;
  KafkaError why = KafkaError::kNone;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    // A partition that knows a later epoch of the producer has nothing open of this one.
    if (errors[i] == KafkaError::kNone || errors[i] == KafkaError::kInvalidProducerEpoch) {
      marked.push_back(asked[i]);
      attempt.progress->unmarked.erase(asked[i]);
    } else {
      attempt.partitions.push_back(asked[i]);
      why = errors[i];
    }
  }
  Retry(std::move(attempt), why);
  if (!marked.empty()) job->marked(marked);
}

// `why` is the error of the attempt's last partition.
void MarkerCalls::Retry(Attempt attempt, KafkaError why) {
  if (attempt.partitions.empty()) return;
  Loop& loop = environment_.loop;
  attempt.failures = std::min(attempt.failures + 1, kFailuresMax);
  if (attempt.failures == kFailuresMax && stuck_line_.Next(loop.Now())) {
    const MarkerOrder& order = attempt.job->order;
    const PartitionId partition = attempt.partitions.back();
    environment_.log.Warn(
        "the transaction of {:?} cannot complete until its marker is written to {}-{}; retrying "
        "after {}",
        order.transactional_id, order.partitions.topics.at(partition.topic).name, partition.number,
        Name(why));
  }
  ReportIfBlocked(attempt);
  const Duration pause = attempt.failures * kPauseStep;
  scope_.RunAfter(pause,
                  [this, attempt = std::move(attempt)]() mutable { Route(std::move(attempt)); });
}

void MarkerCalls::ReportIfBlocked(const Attempt& attempt) const {
  Progress& progress = *attempt.progress;
  const metadata::ImagePtr image = environment_.image();
  std::vector<metadata::TopicPtr> hidden;
  for (const PartitionId& partition : progress.unmarked) {
    if (!hidden.empty() && hidden.back()->id == partition.topic) continue;
    metadata::TopicPtr topic = image->FindStoredTopic(partition.topic);
    if (!topic || !topic->hidden) return progress.next_report.reset();
    hidden.push_back(std::move(topic));
  }
  const Instant now = environment_.loop.Now();
  if (!progress.next_report) progress.next_report = now + kHiddenPatience;
  if (now < *progress.next_report || !environment_.on_blocked) return;
  progress.next_report = now + kBlockedReportInterval;
  environment_.on_blocked(hidden, attempt.job->order.transactional_id);
}

void MarkerCalls::Write(BrokerId from, const MarkersPayload& payload, Callback<Slice> answer) {
  std::uint64_t& last = last_taken_[{from, payload.process_nonce}];
  if (payload.number <= last)
    return answer(Fail(ErrorCode::kUnavailable,
                       "this request to write transaction markers was superseded by a newer one; "
                       "no action is needed"));
  last = payload.number;

  const Sharded<Partitions>& shards = environment_.partitions;
  shards.AskEach<KafkaError>(
      payload.targets, [&shards](const auto& target) { return shards.map().Of(target.partition); },
      [marker = payload.marker](Partitions& replicas, const auto& target, auto done) {
        AppendMarkerInEpoch(replicas, target, marker, std::move(done));
      },
      [answer = std::move(answer)](const std::vector<Result<KafkaError>>& outcomes) mutable {
        std::vector<KafkaError> errors;
        errors.reserve(outcomes.size());
        for (const auto& each : outcomes)
          errors.push_back(each.value_or(KafkaError::kNotLeaderOrFollower));
        answer(EncodeErrors(errors));
      });
}

}  // namespace kronika::broker
