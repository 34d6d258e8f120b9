#include "broker/membership/joiner.h"

#include <utility>

#include "broker/rpc/peer_calls.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

constexpr Duration kJoinPeriod = std::chrono::milliseconds(250);
// Several questions may be on their way: an answer from afar takes longer than the next one waits.
constexpr Duration kJoinTimeout = std::chrono::seconds(2);

}  // namespace

struct WhoAmIRequest {
  BrokerId broker;
  Uuid directory;
  static void Fields(auto& io, auto& self) { io(self.broker, self.directory); }
};

void Joiner::Serve(raft::Calls& calls, std::function<metadata::ImagePtr()> image) {
  rpc::WhoAmI::Serve(calls, [image = std::move(image)](BrokerId, const WhoAmIRequest& who,
                                                       Callback<Incarnation> answer) {
    const raft::ReplicaId replica =
        metadata::MetadataReplicaFor(*image(), who.broker, who.directory);
    if (!replica.valid())
      return answer(Fail(ErrorCode::kUnavailable,
                         "no metadata replica is assigned to the joining broker yet"));
    answer(replica.incarnation);
  });
}

void Joiner::ServeStrangers(raft::Calls& calls, Introduction introduction) {
  rpc::Introduce::Serve(
      calls, [introduction = std::move(introduction)](BrokerId from, const Slice& registration,
                                                      Callback<Slice> answer) {
        // Of one that was only let in nobody knows where it is.
        const auto now = introduction.image();
        const metadata::Broker* known = now->FindBroker(from);
        const bool unknown = known ? known->peer.host.empty() : introduction.is_named(from);
        if (!unknown) return answer(Slice());
        introduction.introduce(registration, std::move(answer));
      });
}

void Joiner::Start() {
  environment_.log.Info(
      "requesting to join the cluster as broker {}; if it has not been admitted yet, run `{}` on "
      "the machine of a running broker",
      environment_.self.value, environment_.command);
  Ask();
}

void Joiner::Ask() {
  timer_ = scope_.RunAfter(kJoinPeriod, [this] { Ask(); });
  const WhoAmIRequest question{environment_.self, environment_.directory};
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!peer.connected) continue;
    rpc::Introduce::Send(environment_.groups.calls(), peer.id, environment_.registration,
                         kJoinTimeout, [](Result<Slice>) {});
    rpc::WhoAmI::Send(environment_.groups.calls(), peer.id, question, kJoinTimeout,
                      scope_.Guard([this](const auto& answer) { OnAnswer(answer); }));
  }
}

void Joiner::OnAnswer(const Result<Incarnation>& answer) {
  if (done_ || !answer || *answer == Incarnation{}) return;
  const raft::ReplicaId replica{environment_.self, *answer};
  done_ = true;
  scope_.Cancel(timer_);
  environment_.log.Info("joining the metadata quorum as replica {}", replica.Describe());
  environment_.placed(replica);
}

}  // namespace kronika::broker
