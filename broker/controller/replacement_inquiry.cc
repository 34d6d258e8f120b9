#include "broker/controller/replacement_inquiry.h"

#include <utility>
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void ReplacementInquiry::Serve() {
  rpc::Testify::Serve(
      environment_.groups.calls(), [this](BrokerId, BrokerId about, Done<Testimony> answer) {
        answer(Testify(environment_.groups, environment_.joins, about, environment_.loop.Now()));
      });
}

void ReplacementInquiry::Ask(const ReplacementRequest& request, Callback<void> done) {
  auto judge = [this, request](const std::vector<Witness>& witnesses) {
    return ObjectionTo(request, *environment_.image(), witnesses);
  };
  Ask(request.broker, std::move(judge), std::move(done));
}

void ReplacementInquiry::Ask(BrokerId about, Judgement judge, Callback<void> done) {
  auto begin = [this, about, judge = std::move(judge)] {
    auto witnesses = std::make_shared<std::vector<Witness>>();
    witnesses->push_back({environment_.self, Testify(environment_.groups, environment_.joins, about,
                                                     environment_.loop.Now())});
    return LiveInquiry::Round{.kind = rpc::Testify::kKind,
                              .question = ToPayload(about),
                              .except = about,
                              .take =
                                  [witnesses](BrokerId other, const Result<Slice>& answer) {
                                    witnesses->push_back({other, FromPayload<Testimony>(answer)});
                                  },
                              .judge = [witnesses, judge] { return judge(*witnesses); }};
  };
  inquiry_.Ask(std::move(begin), kPatience, std::move(done));
}

}  // namespace kronika::broker
