// Compares one mirrored topic with its source, in steps that a broker carries out.
//
// Main thread. It holds the keys of one compacted partition at a time.
#pragma once

#include <functional>
#include <map>

#include "broker/mirror/report.h"
#include "services/mirror/inspect_messages.h"

namespace kronika::cmd::mirrors {

struct TopicVerdict {
  std::int64_t records = 0;
  std::map<std::int32_t, mirror::inspect::Difference> differences = {};  // each partition's first
};

using VerifyCall = std::function<Result<mirror::inspect::VerifyRequest::Response>(
    const mirror::inspect::VerifyRequest&)>;

Result<TopicVerdict> VerifyTopic(const broker::MirrorTopicReport& topic, const VerifyCall& step);

}  // namespace kronika::cmd::mirrors
