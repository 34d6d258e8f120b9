// See share_calls.h.
#include "broker/coordinator/share/share_calls.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/coordinator/share/shard/shard_share_calls.h"
#include "metadata/image/truncations.h"

namespace kronika::broker {
namespace {

constexpr Duration kShareCallLimit = std::chrono::seconds(3);
// Longer than a leader may take; shorter than the console waits for the partitions that answer.
constexpr Duration kShareDescribeLimit = std::chrono::milliseconds(2500);
constexpr Duration kSharePauseStep = std::chrono::milliseconds(10);
// The pause grows up to this many steps. By then 12 s have passed, and the log is told.
constexpr int kShareFailuresMax = 50;

struct ProgressOfShards {
  std::vector<ShareProgress> results;
  std::size_t missing_shards = 0;
  Callback<Slice> answer;
};

ShareQuestion PartOfQuestion(const ShareQuestion& whole, const std::vector<std::size_t>& targets) {
  ShareQuestion out{.group = whole.group, .with_lag_parts = whole.with_lag_parts};
  for (const std::size_t i : targets) out.targets.push_back(whole.targets[i]);
  return out;
}

}  // namespace

ShareCalls::ShareCalls(Environment environment) : environment_(std::move(environment)) {
  rpc::OpenShare::Serve(environment_.calls,
                        [this](BrokerId, ShareQuestion question, Callback<Slice> answer) {
                          ServeOpening(std::move(question), std::move(answer));
                        });
  const auto as_leader = [this](CallKind kind, BrokerId, const ShareQuestion& question,
                                Callback<Slice> answer) {
    ServeAsLeader(kind, question, std::move(answer));
  };
  rpc::ChangeShares::Serve(environment_.calls,
                           std::bind_front(as_leader, rpc::ChangeShares::kKind));
  rpc::DescribeShares::Serve(environment_.calls,
                             std::bind_front(as_leader, rpc::DescribeShares::kKind));
  environment_.groups.SetShareSender(
      [this, owner = scope_.watch()](const std::weak_ptr<ShareOrder>& order, Thunk done) {
        if (!owner.ended()) Send(order, std::move(done));
      });
}

void ShareCalls::Open(const std::string& group, PartitionId partition, ShareOpeningDone done) {
  if (unsent_.empty()) {
    scope_.Post([this] {
      for (auto& [name, openings] : std::exchange(unsent_, {})) {
        for (Opening& opening : openings) AskForOpening(std::move(opening));
      }
    });
  }
  auto& openings = unsent_[group];
  if (openings.empty() || openings.back().askers.size() == ShareQuestion::kTargetsMax)
    openings.push_back({.question = {group}});
  openings.back().question.targets.push_back({partition});
  openings.back().askers.push_back(std::move(done));
}

void ShareCalls::AskForOpening(Opening opening) {
  const auto place = environment_.groups.PlaceOf(opening.question.group);
  const BrokerId coordinator =
      place ? environment_.leadership.Find(place->topic, place->number).leader : kNoBroker;
  if (coordinator == kNoBroker)
    return opening.Finish(Fail(ErrorCode::kUnavailable, "the group has no coordinator"));
  const ShareQuestion question = std::move(opening.question);
  rpc::OpenShare::Send(environment_.calls, coordinator, question, kShareCallLimit,
                       [opening = std::move(opening)](const Result<Slice>& answer) mutable {
                         opening.Finish(answer);
                       });
}

void ShareCalls::Opening::Finish(const Result<Slice>& answer) {
  const auto openings = DecodeOpenings(answer, askers.size());
  for (std::size_t i = 0; i < askers.size(); ++i) askers[i](openings[i]);
}

void ShareCalls::ServeOpening(ShareQuestion question, Callback<Slice> answer) {
  const std::string group = question.group;
  auto read = [question = std::move(question), answer = std::move(answer),
               image = environment_.image()](KafkaError error, const GroupMap* map,
                                             const Coordinator*) mutable {
    std::vector<ShareOpening> out;
    for (const ShareTarget& target : question.targets) {
      const metadata::TopicPtr topic = image->FindStoredTopic(target.partition.topic);
      const auto number = static_cast<std::size_t>(target.partition.number);
      const bool exists = topic && number < topic->partitions.size();
      const Index emptied_at = exists ? metadata::EmptiedAt(*topic->partitions[number]) : Index{};
      out.push_back(map ? map->shares().OpeningOf(question.group, target.partition, emptied_at)
                        : ShareOpening{.error = error});
    }
    answer(EncodeOpenings(out));
  };
  environment_.groups.Confirmed(group, std::move(read));
}

void ShareCalls::Describe(ShareQuestion question, Described done) {
  const auto survey = std::make_shared<Survey>(Survey{.question = std::move(question)});
  const TimerId limit = scope_.RunAfter(kShareDescribeLimit, [survey] { survey->Finish(); });
  survey->done = [&loop = environment_.loop, limit,
                  done = std::move(done)](const std::vector<ShareProgress>& results) mutable {
    loop.Cancel(limit);
    done(results);
  };
  Start(survey);
}

void ShareCalls::Send(const std::weak_ptr<ShareOrder>& order, Thunk done) {
  const auto given = order.lock();
  auto finish = [order, done = std::move(done)](const std::vector<ShareProgress>& results) mutable {
    const auto kept = order.lock();
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (results[i].error != KafkaError::kNone) kept->refused.insert(kept->targets[i].partition);
    }
    done();
  };
  Start(std::make_shared<Survey>(Survey{.kind = rpc::ChangeShares::kKind,
                                        .question = {given->group, given->targets},
                                        .metadata_index = given->metadata_index,
                                        .order = order,
                                        .done = std::move(finish)}));
}

void ShareCalls::Survey::Finish() {
  if (wanted()) std::exchange(done, nullptr)(results);
}

void ShareCalls::Start(const std::shared_ptr<Survey>& survey) {
  survey->missing = survey->question.targets.size();
  survey->results.assign(survey->missing, {.error = KafkaError::kLeaderNotAvailable});
  Attempt all{survey, std::vector<std::size_t>(survey->missing)};
  std::iota(all.targets.begin(), all.targets.end(), 0);
  scope_.Post([this, all = std::move(all)]() mutable { Route(std::move(all)); });
}

void ShareCalls::Route(Attempt attempt) {
  const auto survey = attempt.survey;
  if (!survey->wanted()) return;
  const metadata::ImagePtr image = environment_.image();
  std::map<BrokerId, std::vector<std::size_t>> by_leader;
  for (const std::size_t i : std::exchange(attempt.targets, {})) {
    const PartitionId& partition = survey->question.targets[i].partition;
    const BrokerId leader = environment_.leadership.Find(partition.topic, partition.number).leader;
    if (image->applied >= survey->metadata_index && !image->FindStoredTopic(partition.topic)) {
      survey->results[i] = {};
      --survey->missing;
    } else if (leader == kNoBroker) {
      attempt.targets.push_back(i);
    } else {
      auto& targets = by_leader[leader];
      targets.push_back(i);
      if (targets.size() == ShareQuestion::kTargetsMax)
        AskLeader(leader, {survey, std::exchange(targets, {}), attempt.failures});
    }
  }
  for (auto& [leader, targets] : by_leader) {
    if (!targets.empty()) AskLeader(leader, {survey, std::move(targets), attempt.failures});
  }
  Retry(std::move(attempt));
  if (survey->missing == 0) survey->Finish();
}

void ShareCalls::AskLeader(BrokerId leader, Attempt attempt) {
  const Survey& survey = *attempt.survey;
  const ShareQuestion part = PartOfQuestion(survey.question, attempt.targets);
  environment_.calls.Start(
      leader, std::to_underlying(survey.kind), ToPayload(part), kShareCallLimit,
      [this, attempt = std::move(attempt)](const Result<Slice>& answer) mutable {
        OnAnswer(std::move(attempt), answer);
      });
}

void ShareCalls::OnAnswer(Attempt attempt, const Result<Slice>& answer) {
  const auto survey = attempt.survey;
  if (!survey->wanted()) return;
  const auto asked = std::exchange(attempt.targets, {});
  const auto results = DecodeShareProgress(answer, asked.size());
  for (std::size_t i = 0; i < asked.size(); ++i) {
    survey->results[asked[i]] = results[i];
    if (results[i].error == KafkaError::kNone || results[i].error == KafkaError::kPolicyViolation) {
      --survey->missing;
    } else {
      attempt.targets.push_back(asked[i]);
    }
  }
  Retry(std::move(attempt));
  if (survey->missing == 0) survey->Finish();
}

void ShareCalls::Retry(Attempt attempt) {
  if (attempt.targets.empty()) return;
  attempt.failures = std::min(attempt.failures + 1, kShareFailuresMax);
  if (attempt.failures == kShareFailuresMax && stuck_line_.Next(environment_.loop.Now())) {
    const Survey& survey = *attempt.survey;
    const PartitionId& partition = survey.question.targets[attempt.targets.back()].partition;
    const auto topic = environment_.image()->FindStoredTopic(partition.topic);
    environment_.log.Warn(
        "share group {:?} cannot accept members until {}-{} has applied its offset reset or "
        "deletion; retrying after {}",
        survey.question.group, topic ? topic->name : partition.topic.ToString(), partition.number,
        Name(survey.results[attempt.targets.back()].error));
  }
  const Duration pause = attempt.failures * kSharePauseStep;
  scope_.RunAfter(pause,
                  [this, attempt = std::move(attempt)]() mutable { Route(std::move(attempt)); });
}

void ShareCalls::ServeAsLeader(CallKind kind, const ShareQuestion& question,
                               Callback<Slice> answer) {
  if (question.targets.empty()) return answer(Slice());
  const Sharded<ShardShareCalls>& shards = environment_.shards;
  std::map<ShardId, std::vector<std::size_t>> by_shard;
  for (std::size_t i = 0; i < question.targets.size(); ++i)
    by_shard[shards.map().Of(question.targets[i].partition)].push_back(i);
  using Results = std::vector<ShareProgress>;
  const auto merged = std::make_shared<ProgressOfShards>(
      Results(question.targets.size(), {.error = KafkaError::kNotLeaderOrFollower}),
      by_shard.size(), std::move(answer));
  for (auto& [shard, targets] : by_shard) {
    auto serve = [kind, part = PartOfQuestion(question, targets)](ShardShareCalls& leaders,
                                                                  Callback<Results> done) mutable {
      leaders.Serve(kind, std::move(part), std::move(done));
    };
    auto merge = [merged, targets = std::move(targets)](const Result<Results>& own) {
      for (std::size_t i = 0; own && i < targets.size(); ++i)
        merged->results[targets[i]] = (*own)[i];
      if (--merged->missing_shards == 0) merged->answer(EncodeShareProgress(merged->results));
    };
    shards[shard].Ask<Results>(std::move(serve), scope_.Guard(std::move(merge)));
  }
}

}  // namespace kronika::broker
