// See careless_operator.h.
#include "tests/sim/mixed/careless_operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/configs/protection.h"
#include "proto/kafka/delete_records.h"

namespace kronika::sim {
namespace {

constexpr std::int32_t kCarelessRequestMs = 1000;

bool KnowsOfProtection(const std::unique_ptr<SimBroker>& each) {
  const metadata::ImagePtr image = each->running() ? each->broker().Image() : nullptr;
  const metadata::TopicPtr topic = image ? image->FindTopic(kKeptTopic) : nullptr;
  return topic && metadata::IsProtected(*topic);
}

}  // namespace

void CarelessOperator::Start() {
  mixed_.load.SetConfigs(ConfigOwner::kTopic, kKeptTopic, {{metadata::kProtectedConfig, "true"}},
                         [this] { MakeMistake(); });
}

void CarelessOperator::AwaitProtection() {
  mixed_.Expect("the topic is protected", std::chrono::seconds(30), [this] {
    return std::ranges::any_of(mixed_.cluster.brokers(), KnowsOfProtection);
  });
}

void CarelessOperator::MakeMistake() {
  // A leader that has never learned of the protection does delete records (decision 0096).
  all_brokers_knew_ =
      all_brokers_knew_ || std::ranges::all_of(mixed_.cluster.brokers(), KnowsOfProtection);
  if (all_brokers_knew_ && world_.rng.Chance(0.6)) return DeleteRecords();
  if (world_.rng.Chance(0.3)) return ExpectRefusal(DeleteTopicCall(kKeptTopic));
  const char* limit = world_.rng.Chance(0.5) ? "retention.ms" : "retention.bytes";
  ExpectRefusal(SetConfigsCall(ConfigOwner::kTopic, kKeptTopic, {{limit, "4000"}}));
}

void CarelessOperator::DeleteRecords() {
  constexpr std::int64_t kHighWatermark = -1;
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = kCarelessRequestMs;
  request.topics.push_back(
      {.name = kKeptTopic, .partitions = {{.partition_index = 0, .offset = kHighWatermark}}});
  ExpectRefusal<kafka::DeleteRecordsRequest>({{Target::kLeader, kKeptTopic}, request, 2});
}

template <class Request>
void CarelessOperator::ExpectRefusal(Call<Request> call) {
  caller_.Send<Request>(std::move(call), [this](Outcome outcome, const auto&) {
    if (outcome.ok())
      return world_.Violation(fmt::format("a {} for a protected topic succeeds", Request::kName));
    if (outcome.error == kafka::KafkaError::kPolicyViolation)
      world_.Count("mistakes refused for a protected topic");
    world_.After(50, 400, [this] { MakeMistake(); });
  });
}

}  // namespace kronika::sim
