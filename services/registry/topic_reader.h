// TopicReader applies the records of _schemas to a state, one fetch at a time.
//
// Blocking; one thread at a time. It starts again from the beginning of the log if the topic's
// history has changed, or if compaction may have removed a tombstone that it has not seen (R3).
#pragma once

#include <optional>

#include "services/registry/topic_client.h"
#include "services/registry/view.h"

namespace kronika::registry {

class TopicReader {
 public:
  TopicReader(client::ClientOptions options, std::shared_ptr<ParsedSchemas> parsed)
      : client_(std::move(options)), parsed_(std::move(parsed)) {}

  // Null until it has reached the end of the log once: an earlier state may be none that the
  // registry ever had, because compaction leaves gaps.
  Result<ViewPtr> Read(const History& history, client::Milliseconds tombstone_retention);

 private:
  struct Pass {
    History history;
    State state;
    std::int64_t next_offset = 0;
    std::optional<client::Moment> at_end = {};  // when it last was there
  };

  TopicClient client_;
  const std::shared_ptr<ParsedSchemas> parsed_;
  std::optional<Pass> pass_;
};

}  // namespace kronika::registry
