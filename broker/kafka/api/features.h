// Features: what clients may use only once the cluster's metadata version says that every broker
// understands it. An earlier program would skip markers and count aborted offsets (decision 0029).
//
// The broker's loop. The APIs of a feature are neither advertised nor served without it (serve.h).
// FindCoordinator, InitProducerId and Produce serve others, too, and so ask for themselves.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/kafka/request/services.h"
#include "broker/model/kafka_error.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {

enum class Feature : std::uint8_t { kTransactions, kConsumerGroups, kShareGroups, kStreamsGroups };

// A feature as Kafka's clients know it (KIP-584): level 0, and `level` from `metadata_version` on.
struct FeatureLevel {
  std::string_view name;
  std::int16_t level = 0;
  std::uint32_t metadata_version = 0;
  std::string_view words;  // for people
};
std::span<const FeatureLevel> FeatureLevels();

// The feature that an API belongs to as a whole.
constexpr std::optional<Feature> FeatureOf(kafka::ApiKey api) {
  using enum kafka::ApiKey;
  if (api == kConsumerGroupHeartbeat || api == kConsumerGroupDescribe)
    return Feature::kConsumerGroups;
  if ((api >= kShareGroupHeartbeat && api <= kShareAcknowledge) ||
      (api >= kDescribeShareGroupOffsets && api <= kDeleteShareGroupOffsets))
    return Feature::kShareGroups;
  if (api == kStreamsGroupHeartbeat || api == kStreamsGroupDescribe) return Feature::kStreamsGroups;
  if ((api >= kAddPartitionsToTxn && api <= kTxnOffsetCommit) || api == kDescribeTransactions ||
      api == kListTransactions)
    return Feature::kTransactions;
  return std::nullopt;
}

bool HasFeature(const metadata::Image& image, Feature feature);

struct FeatureRefusal {
  KafkaError error = KafkaError::kNone;
  std::string text;  // the reason and the way out
};

// Nothing: the cluster has the feature. COORDINATOR_NOT_AVAILABLE: this broker's image is too old
// to tell. Otherwise an error at which clients give up.
std::optional<FeatureRefusal> MissingFeature(const Services& services, Feature feature);

// Whether the software that a client named in ApiVersions is librdkafka, or a binding of it.
bool IsLibrdkafka(std::string_view software);

// The code with which FindCoordinator tells `refusal` to the client of that software name.
// librdkafka asks again without a word after every error but a missing right.
KafkaError ErrorOfFindCoordinator(const FeatureRefusal& refusal, std::string_view software);

}  // namespace kronika::broker
