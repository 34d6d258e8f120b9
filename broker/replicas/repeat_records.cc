// See repeat_records.h.
#include "broker/replicas/repeat_records.h"

#include <memory>
#include <utility>

namespace kronika::broker {

void RepeatRecords(Scope& scope, const std::vector<raft::Group*>& groups, Callback<void> done) {
  struct Writes {
    std::size_t left = 0;
    Callback<void> done;
    TimerId patience = {};
  };
  const auto writes = std::make_shared<Writes>(groups.size() + 1, std::move(done));
  const auto on_written = [&scope, writes](Status written) {
    if (!writes->done || (written && --writes->left > 0)) return;
    scope.Cancel(writes->patience);
    std::exchange(writes->done, nullptr)(std::move(written));
  };
  writes->patience = scope.RunAfter(std::chrono::seconds(2), [on_written] {
    on_written(Fail(ErrorCode::kUnavailable, "the journal has no room for the replicas' votes"));
  });
  for (raft::Group* group : groups) group->applied().RepeatRecords(scope.Guard(on_written));
  on_written({});
}

}  // namespace kronika::broker
