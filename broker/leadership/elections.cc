// See elections.h.
#include "broker/leadership/elections.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/rpc/peer_calls.h"
#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"

namespace kronika::broker {
namespace {

constexpr Duration kElectionPoll = std::chrono::milliseconds(50);
// Longer than a transfer takes until the leader gives it up.
constexpr Duration kAskAgain = std::chrono::milliseconds(1500);
constexpr Duration kElectTimeout = std::chrono::seconds(2);

// Kafka's leader-election tool prints the text as it comes.
ElectionOutcome Told(KafkaError error) {
  const std::string_view text = error == KafkaError::kPreferredLeaderNotAvailable
                                    ? "The preferred leader was not available."
                                    : kafka::Text(error);
  return {.error = error, .text = std::string(text)};
}

}  // namespace

Elections::Elections(Environment environment) : environment_(std::move(environment)) {
  rpc::ElectPreferred::Serve(environment_.calls,
                             [this](BrokerId, const auto& partitions, auto answer) {
                               StartHere(partitions, std::move(answer));
                             });
}

void Elections::ElectPreferred(const std::vector<PartitionId>& partitions, Instant deadline,
                               Done done) {
  auto round = std::make_shared<Round>(Round{.deadline = deadline, .done = std::move(done)});
  for (const auto& partition : partitions) round->items.push_back({.partition = partition});
  auto look = [this, round] { Look(round, true); };
  scope_.RunAfter(Duration{}, std::move(look));
}

void Elections::Judge(Item& item, bool first,
                      std::map<BrokerId, std::vector<std::size_t>>& by_leader,
                      std::size_t position) const {
  const auto image = environment_.image();
  const auto topic = image->FindTopic(item.partition.topic);
  const auto number = static_cast<std::size_t>(item.partition.number);
  if (!topic || number >= topic->partitions.size()) {
    item.outcome = Told(KafkaError::kUnknownTopicOrPartition);
    return;
  }
  const BrokerId preferred = metadata::PreferredLeader(topic->partitions[number]->members);
  const BrokerId leader =
      environment_.leadership.Find(item.partition.topic, item.partition.number).leader;
  if (leader == preferred) {
    item.outcome = first ? Told(KafkaError::kElectionNotNeeded) : ElectionOutcome{};
  } else if (const std::string why = metadata::WhyItLeadsNothing(*image, preferred); !why.empty()) {
    item.outcome =
        ElectionOutcome{.error = KafkaError::kPreferredLeaderNotAvailable,
                        .text = fmt::format("The preferred leader was not available: {}.", why)};
  } else if (!environment_.leadership.IsLive(preferred)) {
    item.outcome = Told(KafkaError::kPreferredLeaderNotAvailable);
  } else if (leader != kNoBroker &&
             (!item.ask_again || *item.ask_again <= environment_.loop.Now())) {
    by_leader[leader].push_back(position);
  }
}

void Elections::Look(const RoundPtr& round, bool first) {
  const Instant now = environment_.loop.Now();
  std::map<BrokerId, std::vector<std::size_t>> by_leader;
  for (std::size_t i = 0; i < round->items.size(); ++i) {
    Item& item = round->items[i];
    if (!item.outcome) Judge(item, first, by_leader, i);
    if (!item.outcome && now >= round->deadline) item.outcome = Told(KafkaError::kRequestTimedOut);
  }
  if (std::ranges::all_of(round->items,
                          [](const Item& item) { return item.outcome.has_value(); })) {
    std::vector<ElectionOutcome> outcomes;
    for (Item& item : round->items) outcomes.push_back(std::move(*item.outcome));
    return round->done(std::move(outcomes));
  }
  for (const auto& [leader, positions] : by_leader) Ask(round, leader, positions);
  auto look = [this, round] { Look(round, false); };
  scope_.RunAt(std::min(now + kElectionPoll, round->deadline), std::move(look));
}

void Elections::Ask(const RoundPtr& round, BrokerId leader,
                    const std::vector<std::size_t>& positions) {
  std::vector<PartitionId> partitions;
  for (const auto position : positions) {
    round->items[position].ask_again = environment_.loop.Now() + kAskAgain;
    partitions.push_back(round->items[position].partition);
  }
  auto take =
      scope_.Guard([this, round, positions](const Result<std::vector<TransferAnswer>>& answers) {
        for (std::size_t i = 0; i < positions.size(); ++i) {
          const bool told = answers && i < answers->size();
          Take(round, positions[i], told ? (*answers)[i] : TransferAnswer::kNotLeader);
        }
      });
  if (leader == environment_.self) return StartHere(partitions, std::move(take));
  rpc::ElectPreferred::Send(environment_.calls, leader, partitions, kElectTimeout, std::move(take));
}

void Elections::StartHere(const std::vector<PartitionId>& partitions,
                          Callback<std::vector<TransferAnswer>> done) const {
  // A refusal is final, so it must not rest on a view from before the request.
  environment_.publish_view();
  environment_.transfers.AskEach<TransferAnswer>(
      partitions, [this](const PartitionId& each) { return environment_.transfers.map().Of(each); },
      [](LeaderTransfers& transfers, const PartitionId& each, Callback<TransferAnswer> answer) {
        answer(transfers.StartPreferred(each));
      },
      [done = std::move(done)](const std::vector<Result<TransferAnswer>>& results) mutable {
        std::vector<TransferAnswer> answers;
        answers.reserve(results.size());
        for (const auto& each : results)
          answers.push_back(each.value_or(TransferAnswer::kNotLeader));
        done(std::move(answers));
      });
}

void Elections::Take(const RoundPtr& round, std::size_t position, TransferAnswer answer) const {
  Item& item = round->items[position];
  switch (answer) {
    case TransferAnswer::kStarted:
      return;
    case TransferAnswer::kBusy:
    case TransferAnswer::kNotLeader:
      item.ask_again.reset();
      return;
    case TransferAnswer::kNotAvailable:
      if (!item.outcome) item.outcome = Told(KafkaError::kPreferredLeaderNotAvailable);
      return;
  }
  std::unreachable();
}

}  // namespace kronika::broker
