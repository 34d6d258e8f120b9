// Creation of topics on demand; see topic_creator.h.
#include "broker/controller/topic_creator.h"

#include <algorithm>

namespace kronika::broker {
namespace {
constexpr std::size_t kTopicNameBytesMax = 249;
constexpr Duration kCreationTimeMax = std::chrono::seconds(30);
constexpr Duration kRefusalsKept = std::chrono::seconds(5);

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

void TopicCreator::WantAll(std::vector<metadata::TopicRequest> specs,
                           const metadata::Caller& caller, Ended ended) {
  std::vector<std::string> names;
  for (const auto& spec : specs) names.push_back(spec.name);
  pending_.insert(names.begin(), names.end());
  auto done = [this, names, ended = std::move(ended)](const Result<op::TopicResults>& results) {
    ended(results);
    for (std::size_t i = 0; i < names.size(); ++i) {
      pending_.erase(names[i]);
      const ChangeOutcome outcome = OutcomeAt(results, i);
      if (outcome.error == KafkaError::kNone || outcome.error == KafkaError::kTopicAlreadyExists)
        continue;
      if (refusals_.empty()) {
        refusals_end_ = loop_.Now() + kRefusalsKept;
        log_.Warn("creation of internal topic {} of a streams group failed: {} {}", names[i],
                  Name(outcome.error), outcome.text);
      }
      if (refusals_.size() < kPendingMax)
        refusals_[names[i]] =
            outcome.text.empty() ? std::string(Name(outcome.error)) : outcome.text;
    }
  };
  admin_.Call<op::CreateTopics>(caller, {.topics = std::move(specs)},
                                loop_.Now() + kCreationTimeMax, std::move(done));
}

const metadata::TopicPolicies& TopicCreator::PoliciesOf(const metadata::Image& image,
                                                        const metadata::ConfigMap& node_file) {
  BrokerConfigs::Diff(policies_from_, image.broker_configs,
                      [this](const auto&, const auto*, const auto*) { policies_.reset(); });
  policies_from_ = image.broker_configs;
  if (!policies_) policies_.emplace(image, node_file);
  return *policies_;
}

std::string_view TopicCreator::RecentRefusal(std::string_view name) {
  if (loop_.Now() >= refusals_end_) refusals_.clear();
  const auto found = refusals_.find(name);
  return found == refusals_.end() ? std::string_view() : found->second;
}

}  // namespace kronika::broker
