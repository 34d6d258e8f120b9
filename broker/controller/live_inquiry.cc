// See live_inquiry.h.
#include "broker/controller/live_inquiry.h"

#include <utility>
#include <vector>

namespace kronika::broker {
namespace {

constexpr Duration kInquiryPause = std::chrono::milliseconds(250);
constexpr Duration kLiveAnswerMax = std::chrono::seconds(1);
// A connected broker that says nothing for longer hangs, and is no witness.
constexpr Duration kLiveWithin = std::chrono::seconds(2);

}  // namespace

void LiveInquiry::Ask(std::function<Round()> begin, Duration patience, Callback<void> done) {
  Start(std::make_shared<Inquiry>(Inquiry{
      .begin = std::move(begin), .deadline = loop_.Now() + patience, .done = std::move(done)}));
}

void LiveInquiry::Start(const InquiryPtr& inquiry) {
  inquiry->round = inquiry->begin();
  const Round& round = inquiry->round;
  std::vector<BrokerId> others;
  for (const auto& peer : groups_.peers().All()) {
    if (peer.id != round.except && groups_.peers().HeardWithin(peer.id, kLiveWithin))
      others.push_back(peer.id);
  }
  inquiry->awaited = others.size() + 1;
  round.ask_shards(scope_.Guard([this, inquiry] {
    if (--inquiry->awaited == 0) Judge(inquiry);
  }));
  for (const BrokerId other : others) {
    groups_.calls().Start(other, std::to_underlying(round.kind), round.question, kLiveAnswerMax,
                          scope_.Guard([this, inquiry, other](Result<Slice> answer) {
                            inquiry->round.take(other, answer);
                            if (--inquiry->awaited == 0) Judge(inquiry);
                          }));
  }
}

void LiveInquiry::Judge(const InquiryPtr& inquiry) {
  auto objection = inquiry->round.judge();
  if (!objection) return inquiry->done({});
  if (!objection->may_pass || loop_.Now() + kInquiryPause > inquiry->deadline) {
    return inquiry->done(
        Fail(ErrorCode::kInvalidArgument, std::move(objection->text), "nothing was changed"));
  }
  scope_.RunAfter(kInquiryPause, [this, inquiry] { Start(inquiry); });
}

}  // namespace kronika::broker
