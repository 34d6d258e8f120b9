// LateRecordWatch finds records that the source has beyond the end of a promoted or failed-over
// mirror. Abort markers do not count: the source writes them when the transactions of producers
// that have moved time out.
#pragma once

#include "client/consumer_groups.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// A run of abort markers in a log.
struct AbortMarkers {
  std::int64_t end = 0;             // the offset behind them
  bool ends_in_other = false;       // something else is at that offset
  std::int64_t written_at_ms = -1;  // the timestamp of the last one
};
// Those that begin at `tail.from`. It stops once it has reached `tail.to`, or when a fetch fails.
AbortMarkers ReadAbortMarkers(client::Cluster& cluster, const client::TopicInfo& topic,
                              const broker::LateRecords& tail);

class LateRecordWatch {
 public:
  // An entry of `late` stays while nothing newer is known of its partition.
  Status Update(Session& session, const client::ClusterInfo& source, const metadata::Image& image,
                std::vector<broker::LateRecords>& late);
  // A partition whose ends the last update could not read; empty if there was none.
  const std::string& unread() const { return unread_; }

 private:
  // A tail that cannot be read counts as late.
  bool IsLate(Session& session, const client::TopicInfo& original, const broker::LateRecords& tail);

  std::map<client::TopicPartition, AbortMarkers> examined_;
  std::string unread_;
};

}  // namespace kronika::mirror::control
