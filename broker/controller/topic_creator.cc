// Creation of topics on demand; see topic_creator.h.
#include "broker/controller/topic_creator.h"

#include <algorithm>

namespace kronika::broker {
namespace {
constexpr std::size_t kTopicNameBytesMax = 249;
constexpr Duration kCreationTimeMax = std::chrono::seconds(30);

}  // namespace

bool IsValidTopicName(std::string_view name) {
  if (name.empty() || name.size() > kTopicNameBytesMax || name == "." || name == "..") return false;
  return std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
}

metadata::TopicRequest TopicCreator::SpecOf(std::string_view name, std::size_t registered) const {
  metadata::TopicRequest spec{.name = std::string(name)};
  if (kafka::IsInternalTopic(name)) {
    const bool offsets = name == kOffsetsTopic;
    spec.partitions = offsets ? settings_.offsets_partitions : settings_.transaction_partitions;
    const std::int32_t factor =
        offsets ? settings_.offsets_replication_factor : settings_.transaction_replication_factor;
    // Fewer brokers than the factor still make coordinators work (safety rule B15). Once the
    // cluster has grown, `kronika cluster health` warns of too few replicas.
    spec.replication_factor = static_cast<std::int32_t>(std::min<std::size_t>(
        static_cast<std::size_t>(factor), std::max<std::size_t>(registered, 1)));
    spec.configs = {{"cleanup.policy", "compact"}, {"segment.bytes", "104857600"}};
  }
  return spec;
}

void TopicCreator::Want(std::string_view name, std::size_t registered,
                        const metadata::Caller& caller, Ended ended) {
  if (!WouldStart(name)) return;
  pending_.emplace(name);
  auto done = [this, name = std::string(name),
               ended = std::move(ended)](const Result<op::TopicResults>& results) {
    pending_.erase(name);
    if (ended) ended(results);
    const ChangeOutcome outcome = OutcomeAt(results, 0);
    if (outcome.error == KafkaError::kNone || outcome.error == KafkaError::kTopicAlreadyExists)
      return;
    log_.Warn("automatic creation of topic {} failed: {} {}", name, Name(outcome.error),
              outcome.text);
  };
  admin_.Call<op::CreateTopics>(kafka::IsInternalTopic(name) ? metadata::TheCluster() : caller,
                                {.topics = {SpecOf(name, registered)}},
                                loop_.Now() + kCreationTimeMax, std::move(done));
}

}  // namespace kronika::broker
