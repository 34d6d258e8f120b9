#include "broker/controller/replacement_inquiry.h"

#include <utility>

#include "broker/rpc/calls.h"

namespace kronika::broker {

void ReplacementInquiry::Serve() {
  environment_.groups.calls().SetHandler(
      std::to_underlying(CallKind::kTestify),
      [this](BrokerId, const raft::Call& call, Done<Slice> answer) {
        const auto about = DecodePayload<BrokerId>(call.payload.bytes());
        if (!about) return answer(std::unexpected(about.error()));
        answer(Slice::CopyOf(EncodeTestimony(
            Testify(environment_.groups, environment_.joins, *about, environment_.loop.Now()))));
      });
}

void ReplacementInquiry::Ask(const ReplacementRequest& request, Done<void> done) {
  auto judge = [this, request](const std::vector<Witness>& witnesses) {
    return ObjectionTo(request, *environment_.image(), witnesses);
  };
  Ask(request.broker, std::move(judge), std::move(done));
}

void ReplacementInquiry::Ask(BrokerId about, Judgement judge, Done<void> done) {
  auto begin = [this, about, judge = std::move(judge)] {
    auto witnesses = std::make_shared<std::vector<Witness>>();
    witnesses->push_back({environment_.self, Testify(environment_.groups, environment_.joins, about,
                                                     environment_.loop.Now())});
    return LiveInquiry::Round{
        .kind = CallKind::kTestify,
        .question = Slice::CopyOf(EncodePayload(about)),
        .except = about,
        .take =
            [witnesses](BrokerId other, const Result<Slice>& answer) {
              witnesses->push_back(
                  {other, answer ? DecodeTestimony(answer->bytes())
                                 : Result<Testimony>(std::unexpected(answer.error()))});
            },
        .judge = [witnesses, judge] { return judge(*witnesses); }};
  };
  inquiry_.Ask(std::move(begin), kPatience, std::move(done));
}

}  // namespace kronika::broker
