// See absence_inquiry.h.
#include "broker/controller/absence_inquiry.h"

#include <utility>

#include "broker/controller/testimony.h"
#include "broker/rpc/calls.h"

namespace kronika::broker {

void AbsenceInquiry::Serve() {
  environment_.groups.calls().SetHandler(
      std::to_underlying(CallKind::kLedWithout),
      [this](BrokerId, const raft::Call& call, Done<Slice> answer) {
        const auto absent = DecodePayload<std::vector<BrokerId>>(call.payload.bytes());
        if (!absent) return answer(std::unexpected(absent.error()));
        answer(Slice::CopyOf(EncodePayload(LedWithout(environment_.groups, *absent))));
      });
}

void AbsenceInquiry::Ask(const StateRequest& request, Done<void> done) {
  if (request.change == metadata::StateChange::kUndrain) return done({});
  auto begin = [this, request] {
    const auto absent = AbsentFor(request, *environment_.image());
    const auto here = LedWithout(environment_.groups, absent);
    auto absence = std::make_shared<Absence>(
        Absence{.live = {environment_.self}, .safe = {here.begin(), here.end()}});
    return LiveInquiry::Round{
        .kind = CallKind::kLedWithout,
        .question = Slice::CopyOf(EncodePayload(absent)),
        .take =
            [absence](BrokerId other, const Result<Slice>& answer) {
              if (!answer) return;
              const auto led = DecodePayload<std::vector<GroupId>>(answer->bytes());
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
