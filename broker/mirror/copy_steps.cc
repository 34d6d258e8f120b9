// See copy_steps.h.
#include "broker/mirror/copy_steps.h"

#include <algorithm>

namespace kronika::broker {

std::vector<SteppedCopy> JoinCopyAnswers(std::vector<RemoteCopy> copies,
                                         const std::vector<ShardId>& asked,
                                         std::vector<Result<std::vector<CopyAnswer>>> answers) {
  std::vector<std::size_t> used(asked.size());
  std::vector<SteppedCopy> out;
  out.reserve(copies.size());
  for (RemoteCopy& copy : copies) {
    const auto at = static_cast<std::size_t>(std::ranges::find(asked, copy.shard) - asked.begin());
    CopyAnswer answer;
    if (answers[at]) {
      answer = std::move((*answers[at])[used[at]++]);
    } else {
      answer.first.phase = PartitionCopy::Phase::kDescribe;
    }
    copy.state = answer.first;
    out.push_back({std::move(copy), std::move(answer.second)});
  }
  return out;
}

}  // namespace kronika::broker
