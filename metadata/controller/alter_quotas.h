// The controller's decision about client quotas.
//
// Pure functions; any thread. Source: Kafka's AlterClientQuotas (KIP-546).
#pragma once

#include <span>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

inline constexpr std::size_t kQuotasMax = 100'000;
inline constexpr std::size_t kQuotaChangesMax = 10'000;  // in one request, as in Kafka
inline constexpr std::size_t kQuotaNameBytesMax = 1024;

// These two say what is wrong in any cluster, with kInvalidArgument. An address has to be written
// as NormalAddress() does.
Status CheckQuotaEntity(const QuotaEntity& entity);
Status CheckQuota(const QuotaSet& change);

// All changes or none. kInvalidArgument: a wrong change, or too
// many.
Result<Records> AlterQuotas(const ControllerView& view, std::span<const QuotaSet> changes);

}  // namespace kronika::metadata
