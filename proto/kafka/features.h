// The names of the features that brokers tell in ApiVersions (KIP-584) and raise by UpdateFeatures.
//
// Constants; any thread.
#pragma once

#include <string_view>

namespace kronika::kafka {

// The version of the records of Kronika's metadata log. Kafka's own `metadata.version` numbers
// other things.
inline constexpr std::string_view kMetadataVersionFeature = "kronika.metadata.version";

// Kafka's features, by which clients choose their protocols: the second version of transactions
// (KIP-890), consumer groups (KIP-848), share groups (KIP-932; level 2 has the dead letters of
// KIP-1191) and streams groups (KIP-1071). Their levels follow from the metadata version.
inline constexpr std::string_view kTransactionVersionFeature = "transaction.version";
inline constexpr std::string_view kGroupVersionFeature = "group.version";
inline constexpr std::string_view kShareVersionFeature = "share.version";
inline constexpr std::string_view kStreamsVersionFeature = "streams.version";

}  // namespace kronika::kafka
