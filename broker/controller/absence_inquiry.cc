// See absence_inquiry.h.
#include "broker/controller/absence_inquiry.h"

#include <utility>

#include "broker/controller/testimony.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void AbsenceInquiry::Serve() {
  rpc::LedWithout::Serve(environment_.groups.calls(),
                         [this](BrokerId, const auto& absent, auto answer) {
                           answer(LedWithout(environment_.groups, absent));
                         });
}

void AbsenceInquiry::Ask(const StateRequest& request, Callback<void> done) {
  if (request.change == metadata::StateChange::kUndrain) return done({});
  auto begin = [this, request] {
    const auto absent = AbsentFor(request, *environment_.image());
    const auto here = LedWithout(environment_.groups, absent);
    auto absence = std::make_shared<Absence>(
        Absence{.live = {environment_.self}, .safe = {here.begin(), here.end()}});
    return LiveInquiry::Round{
        .kind = rpc::LedWithout::kKind,
        .question = ToPayload(absent),
        .take =
            [absence](BrokerId other, const Result<Slice>& answer) {
              const auto led = FromPayload<rpc::LedWithout::Response>(answer);
              if (!led) return;
              absence->live.insert(other);
              absence->safe.insert(led->begin(), led->end());
            },
        .judge = [this, request,
                  absence] { return ObjectionTo(request, *environment_.image(), *absence); }};
  };
  inquiry_.Ask(std::move(begin), kPatience, std::move(done));
}

}  // namespace kronika::broker
