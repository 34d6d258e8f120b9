// See share_calls.h.
#include "broker/coordinator/share/share_calls.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/share/share_leader.h"

namespace kronika::broker {
namespace {

// A leader then tells what it has, so that one slow partition does not hold up the others.
constexpr Duration kShareLeaderLimit = std::chrono::seconds(2);
constexpr Duration kShareCallLimit = std::chrono::seconds(3);
// Longer than a leader may take; shorter than the console waits for the partitions that answer.
constexpr Duration kShareDescribeLimit = std::chrono::milliseconds(2500);
constexpr Duration kSharePauseStep = std::chrono::milliseconds(10);
// The pause grows up to this many steps. By then 12 s have passed, and the log is told.
constexpr int kShareFailuresMax = 50;

// Each reads a batch.
constexpr std::size_t kLagPartsAtOnce = 8;

}  // namespace

struct ShareCalls::GatheredShares {
  ShareQuestion question;
  std::vector<ShareProgress> results;
  std::size_t missing = 0;
  Done<Slice> answer;
  TimerId limit = {};

  void Send() {
    if (answer) std::exchange(answer, nullptr)(EncodeShareProgress(results));
  }
};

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
  auto read = [question = std::move(question), answer = std::move(answer)](
                  KafkaError error, const GroupMap* map, const Coordinator*) mutable {
    std::vector<ShareOpening> out;
    for (const ShareTarget& target : question.targets) {
      out.push_back(map ? map->shares().OpeningOf(question.group, target.partition)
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
  ShareQuestion part{.group = survey.question.group,
                     .with_lag_parts = survey.question.with_lag_parts};
  for (const std::size_t i : attempt.targets) part.targets.push_back(survey.question.targets[i]);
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
  const std::size_t count = question.targets.size();
  if (count == 0) return answer(Slice());
  const auto gathered = std::make_shared<GatheredShares>(GatheredShares{
      question, std::vector<ShareProgress>(count, {.error = KafkaError::kRequestTimedOut}), count,
      std::move(answer)});
  gathered->limit = scope_.RunAfter(kShareLeaderLimit, [gathered] { gathered->Send(); });
  for (std::size_t i = 0; i < count; ++i) {
    const auto fill = [this, owner = scope_.watch(), gathered, i](ShareProgress progress) {
      gathered->results[i] = progress;
      if (--gathered->missing > 0 || owner.ended()) return;
      gathered->missing = kLagPartsAtOnce;
      for (std::size_t first = 0; first < kLagPartsAtOnce; ++first) AddLagParts(gathered, first);
    };
    const auto changed = [fill](KafkaError error) { fill({.error = error}); };
    const auto& [place, epoch, start] = question.targets[i];
    Partition* partition = environment_.partition(place.topic, place.number);
    ShareOffsets* offsets = partition ? partition->shares() : nullptr;
    if (!offsets) {
      changed(KafkaError::kNotLeaderOrFollower);
    } else if (kind == rpc::DescribeShares::kKind) {
      offsets->Describe(question.group, start == 0, fill);
    } else if (start < 0) {
      offsets->Delete(question.group, epoch, changed);
    } else {
      offsets->Reset(question.group, epoch, start, changed);
    }
  }
}

// Goes through every kLagPartsAtOnce-th target. The last such run to end sends the answer.
void ShareCalls::AddLagParts(const std::shared_ptr<GatheredShares>& gathered, std::size_t target) {
  const ShareQuestion& question = gathered->question;
  const bool wanted = question.with_lag_parts && gathered->answer;
  for (; wanted && target < question.targets.size(); target += kLagPartsAtOnce) {
    const PartitionId& place = question.targets[target].partition;
    Partition* partition = environment_.partition(place.topic, place.number);
    ShareOffsets* offsets = partition ? partition->shares() : nullptr;
    if (offsets == nullptr || gathered->results[target].lag < 0) continue;
    return offsets->DescribeLag(question.group, scope_.Guard([this, gathered,
                                                              target](LagParts parts) {
      gathered->results[target].parts = parts;
      scope_.Post([this, gathered, target] { AddLagParts(gathered, target + kLagPartsAtOnce); });
    }));
  }
  if (--gathered->missing > 0) return;
  scope_.Cancel(gathered->limit);
  gathered->Send();
}

}  // namespace kronika::broker
