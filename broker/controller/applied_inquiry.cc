// See applied_inquiry.h.
#include "broker/controller/applied_inquiry.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

AppliedInquiry::AppliedInquiry(Loop& loop, raft::GroupManager& groups,
                               std::function<Index()> applied)
    : applied_(std::move(applied)), inquiry_(loop, groups) {
  rpc::AppliedIndex::Serve(
      groups.calls(),
      [applied = applied_](BrokerId, Nothing, Callback<Index> answer) { answer(applied()); });
}

void AppliedInquiry::Await(Duration patience, Callback<void> done) {
  auto begin = [wanted = applied_()] {
    const auto objection = std::make_shared<std::optional<Objection>>();
    auto take = [objection, wanted](BrokerId broker, const Result<Slice>& answer) {
      // Release 0.5.0 lacks the call, and no version is raised beside it.
      if (!answer && answer.error().code == ErrorCode::kUnsupported) return;
      if (FromPayload<Index>(answer).value_or(Index()) >= wanted) return;
      *objection = {
          fmt::format("it is committed, but broker {} has not applied it yet", broker.value), true};
    };
    return LiveInquiry::Round{.kind = rpc::AppliedIndex::kKind,
                              .ask_shards = [](Thunk asked) { asked(); },
                              .take = take,
                              .judge = [objection] { return *objection; }};
  };
  inquiry_.Ask(begin, patience, [done = std::move(done)](const Status& all) mutable {
    done(all ? Status() : Fail(ErrorCode::kTimedOut, all.error().text));
  });
}

}  // namespace kronika::broker
