// See absence_inquiry.h.
#include "broker/controller/absence_inquiry.h"

#include <utility>

#include "broker/controller/testimony.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void AbsenceInquiry::Serve() {
  rpc::LedWithout::Serve(environment_.groups.calls(),
                         [this](BrokerId, const auto& absent, auto answer) {
                           LedWithout(environment_.shards, absent, std::move(answer));
                         });
}

void AbsenceInquiry::Ask(const StateRequest& request, Callback<void> done) {
  if (request.change == metadata::StateChange::kUndrain) return done({});
  auto begin = [this, request] {
    const auto absent = AbsentFor(request, *environment_.image());
    auto absence = std::make_shared<Absence>();
    const auto take = [absence](BrokerId broker, const Result<std::vector<GroupId>>& led) {
      if (!led) return;
      absence->live.insert(broker);
      absence->safe.insert(led->begin(), led->end());
    };
    auto ask_shards = [this, absent, take](Thunk answered) {
      LedWithout(environment_.shards, absent,
                 [take, self = environment_.self,
                  answered = std::move(answered)](const Result<std::vector<GroupId>>& led) mutable {
                   take(self, led);
                   answered();
                 });
    };
    return LiveInquiry::Round{
        .kind = rpc::LedWithout::kKind,
        .question = ToPayload(absent),
        .ask_shards = std::move(ask_shards),
        .take =
            [take](BrokerId other, const Result<Slice>& answer) {
              take(other, FromPayload<rpc::LedWithout::Response>(answer));
            },
        .judge = [this, request,
                  absence] { return ObjectionTo(request, *environment_.image(), *absence); }};
  };
  inquiry_.Ask(std::move(begin), kPatience, std::move(done));
}

}  // namespace kronika::broker
