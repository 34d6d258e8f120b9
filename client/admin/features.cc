// ApiVersions and UpdateFeatures; see features.h.
#include "client/admin/features.h"

#include "proto/kafka/features.h"
#include "proto/kafka/update_features.h"

namespace kronika::client {
namespace {

// From here on features are told; the next version asks for the broker's identity.
constexpr kafka::VersionRange kWithFeatures = {3, 4};

}  // namespace

Result<std::vector<BrokerVersion>> DescribeVersions(Cluster& cluster) {
  KRONIKA_ASSIGN(auto info, cluster.DescribeBrokers());
  kafka::ApiVersionsRequest request;
  request.client_software_name = kClientId;
  request.client_software_version = "1";
  std::vector<BrokerVersion> out;
  for (const auto& broker : info.brokers) {
    KRONIKA_ASSIGN(auto connection, cluster.To(broker.id));
    KRONIKA_ASSIGN(auto answer,
                   connection->Call(request, cluster.RequestDeadline(), kWithFeatures));
    BrokerVersion& version = out.emplace_back();
    version.broker = broker.id;
    version.address = broker.address;
    for (const auto& feature : answer.supported_features) {
      if (feature.name == kafka::kMetadataVersionFeature) version.known = feature.max_version;
    }
    for (const auto& feature : answer.finalized_features) {
      if (feature.name == kafka::kMetadataVersionFeature) version.runs = feature.max_version_level;
    }
  }
  return out;
}

Status RaiseMetadataVersion(Cluster& cluster, std::int32_t broker, std::int16_t version,
                            bool validate_only) {
  kafka::UpdateFeaturesRequest request;
  request.timeout_ms = PatienceOfBroker(cluster);
  request.validate_only = validate_only;
  auto& update = request.feature_updates.emplace_back();
  update.feature = kafka::kMetadataVersionFeature;
  update.max_version_level = version;
  KRONIKA_ASSIGN(auto answer, cluster.CallAt(broker, request, {1, 2}));
  return CheckPart(answer, "metadata version");
}

}  // namespace kronika::client
