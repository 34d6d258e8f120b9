#include "broker/membership/joiner.h"

#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "broker/rpc/calls.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

constexpr Duration kJoinPeriod = std::chrono::milliseconds(250);
// Several questions may be on their way: an answer from afar takes longer than the next one waits.
constexpr Duration kJoinTimeout = std::chrono::seconds(2);

}  // namespace

void Joiner::Serve(raft::Calls& calls, std::function<metadata::ImagePtr()> image) {
  calls.SetHandler(std::to_underlying(CallKind::kWhoAmI), [image = std::move(image)](
                                                              BrokerId, const raft::Call& call,
                                                              Done<Slice> answer) {
    LeReader in(call.payload.bytes());
    const BrokerId broker{in.Int<std::int32_t>()};
    Uuid directory;
    const Bytes bytes = in.Take(directory.bytes.size());
    if (!in.ok() || in.left() != 0)
      return answer(Fail(ErrorCode::kCorruption,
                         "malformed join request: expected a broker id and a data directory id"));
    std::memcpy(directory.bytes.data(), bytes.data(), directory.bytes.size());
    const raft::ReplicaId replica = metadata::MetadataReplicaFor(*image(), broker, directory);
    if (!replica.valid())
      return answer(Fail(ErrorCode::kUnavailable,
                         "no metadata replica is assigned to the joining broker yet"));
    answer(Slice::CopyOf(LeWriter().Int(replica.incarnation.value).Take()));
  });
}

void Joiner::ServeStrangers(raft::Calls& calls, Introduction introduction) {
  calls.SetHandler(std::to_underlying(CallKind::kIntroduce),
                   [introduction = std::move(introduction)](BrokerId from, const raft::Call& call,
                                                            Done<Slice> answer) {
                     // Of one that was only let in nobody knows where it is.
                     const auto now = introduction.image();
                     const metadata::Broker* known = now->FindBroker(from);
                     const bool unknown =
                         known ? known->peer.host.empty() : introduction.is_named(from);
                     if (!unknown) return answer(Slice());
                     introduction.introduce(call.payload, std::move(answer));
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
  const Bytes directory = std::as_bytes(std::span(environment_.directory.bytes));
  const Slice question =
      Slice::CopyOf(LeWriter().Int(environment_.self.value).Raw(directory).Take());
  for (const auto& peer : environment_.groups.peers().All()) {
    if (!peer.connected) continue;
    environment_.groups.calls().Start(peer.id, std::to_underlying(CallKind::kIntroduce),
                                      environment_.registration, kJoinTimeout,
                                      [](Result<Slice>) {});
    environment_.groups.calls().Start(
        peer.id, std::to_underlying(CallKind::kWhoAmI), question, kJoinTimeout,
        scope_.Guard([this](Result<Slice> answer) { OnAnswer(answer); }));
  }
}

void Joiner::OnAnswer(const Result<Slice>& answer) {
  if (done_ || !answer) return;
  LeReader in(answer->bytes());
  const raft::ReplicaId replica{environment_.self, Incarnation{in.Int<std::uint64_t>()}};
  if (!in.ok() || in.left() != 0 || replica.incarnation == Incarnation{}) return;
  done_ = true;
  scope_.Cancel(timer_);
  environment_.log.Info("joining the metadata quorum as replica {}", replica.Describe());
  environment_.placed(replica);
}

}  // namespace kronika::broker
