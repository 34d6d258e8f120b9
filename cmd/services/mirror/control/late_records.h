// LateRecordWatch finds records that the source has beyond the end of a promoted or failed-over
// mirror. Abort markers do not count: the source writes them when the transactions of producers
// that have moved time out.
#pragma once

#include "cmd/client/consumer_groups.h"
#include "cmd/services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

class LateRecordWatch {
 public:
  // An entry of `late` stays while nothing newer is known of its partition.
  Status Update(Session& session, const metadata::Image& image,
                std::vector<broker::LateRecords>& late);

 private:
  struct Examined {
    std::int64_t markers_end = 0;  // of the abort markers that follow the copy's end
    bool late = false;             // something else is at that offset
  };

  // A tail that cannot be read counts as late.
  bool IsLate(Session& session, const client::TopicInfo& original, const broker::LateRecords& tail);

  std::map<client::TopicPartition, Examined> examined_;
};

}  // namespace kronika::mirror::control
