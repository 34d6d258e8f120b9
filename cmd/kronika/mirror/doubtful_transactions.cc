// See doubtful_transactions.h.
#include "cmd/kronika/mirror/doubtful_transactions.h"

#include <algorithm>

#include "cmd/kronika/mirror/report_view.h"

namespace kronika::cmd::mirrors {

std::int64_t DoubtfulAgeMs(const broker::MirrorLinkReport& link) {
  // A lag of 0 can be two seconds old, and the link takes as long to notice a new topic.
  constexpr std::int64_t kMarginMs = 5000;
  std::int64_t lag_ms = 0;
  for (const broker::MirrorTopicReport& topic : link.topics) {
    if (!StillMirrors(topic)) continue;
    for (const broker::MirrorPartitionReport& each : topic.partitions) {
      // Without the source's end, the lag may count only from the election of this leader.
      if (each.lag_ms < 0 || each.source_end < 0 || each.stop != broker::MirrorStop::kNone)
        return -1;
      lag_ms = std::max(lag_ms, each.lag_ms);
    }
  }
  return lag_ms + kMarginMs;
}

Doubts FindDoubts(const MirrorAdmin& admin, const broker::MirrorLinkReport& link,
                  std::int64_t now_ms) {
  Doubts out{.age_ms = DoubtfulAgeMs(link)};
  auto found = admin.Inspect(mirror::inspect::DoubtsRequest{
      .link = link.link.id, .since_ms = out.age_ms < 0 ? INT64_MIN : now_ms - out.age_ms});
  if (found) {
    out.found = std::move(*found);
  } else {
    out.found.problem = found.error().Describe();
  }
  return out;
}

std::vector<std::string> NotesOfDoubts(const Doubts& doubts) {
  std::vector<std::string> out;
  if (!doubts.found.producers.empty()) {
    const std::string which = doubts.age_ms < 0
                                  ? "their last transactions"
                                  : "their transactions of the last " + SecondsText(doubts.age_ms);
    out.push_back("for the producers that are listed as `ended`, check " + which +
                  ": these may be committed here, and lack their records in other partitions");
  }
  if (!doubts.found.problem.empty())
    out.push_back("the list of doubtful transactions is incomplete: " + doubts.found.problem);
  return out;
}

}  // namespace kronika::cmd::mirrors
