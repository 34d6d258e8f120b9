#include "broker/controller/replacement_inquiry.h"

#include <utility>
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

void ReplacementInquiry::Serve() {
  rpc::Testify::Serve(environment_.groups.calls(),
                      [this](BrokerId, BrokerId about, Done<Testimony> answer) {
                        TestifyHere(about, std::move(answer));
                      });
}

void ReplacementInquiry::TestifyHere(BrokerId about, Callback<Testimony> done) const {
  Testify(environment_.shards, environment_.groups.peers(),
          environment_.joins.Fresh(environment_.loop.Now()), about, std::move(done));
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
    auto ask_shards = [this, about, witnesses](Thunk answered) {
      TestifyHere(about, [witnesses, self = environment_.self,
                          answered = std::move(answered)](Result<Testimony> own) mutable {
        witnesses->insert(witnesses->begin(), {self, std::move(own)});
        answered();
      });
    };
    return LiveInquiry::Round{.kind = rpc::Testify::kKind,
                              .question = ToPayload(about),
                              .except = about,
                              .ask_shards = std::move(ask_shards),
                              .take =
                                  [witnesses](BrokerId other, const Result<Slice>& answer) {
                                    witnesses->push_back({other, FromPayload<Testimony>(answer)});
                                  },
                              .judge = [witnesses, judge] { return judge(*witnesses); }};
  };
  inquiry_.Ask(std::move(begin), kPatience, std::move(done));
}

}  // namespace kronika::broker
