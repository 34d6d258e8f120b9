// See commands.h.
#include "metadata/balance/commands.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::metadata {

Result<Records> SetBalanceMode(const Image& image, std::string_view name) {
  for (const auto mode : {BalanceMode::kOff, BalanceMode::kRepair, BalanceMode::kFull}) {
    if (NameOf(mode) != name) continue;
    if (mode == image.balance_mode) return Records{};
    return Records{BalanceModeSet{mode}};
  }
  return Fail(ErrorCode::kInvalidArgument, "the balancer mode must be off, repair or full");
}

Result<Records> ReleasePins(const Image& image, std::string_view topic, std::int32_t partition) {
  const TopicPtr found = image.FindTopic(topic);
  if (!found) return Fail(ErrorCode::kNotFound, "there is no such topic");
  if (partition < kAllPartitions || partition >= std::ssize(found->partitions)) {
    return Fail(ErrorCode::kNotFound, fmt::format("topic {} has only partitions 0 to {}",
                                                  found->name, found->partitions.size() - 1));
  }
  const bool any = std::ranges::any_of(found->partitions, [&](const PartitionPtr& each) {
    return each->pinned && (partition == kAllPartitions || each->number == partition);
  });
  if (!any) return Records{};
  return Records{PinSet{.topic = found->id, .partition = partition, .pinned = false}};
}

}  // namespace kronika::metadata
