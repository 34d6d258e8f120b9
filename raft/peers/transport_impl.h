// The inside of PeerTransport, for peer_transport.cc and transport_tls.cc. On the main loop.
#pragma once

#include <map>
#include <set>

#include "base/scope.h"
#include "raft/peers/callers.h"
#include "raft/peers/further_links.h"
#include "raft/peers/grpc_connections.h"
#include "raft/peers/next_step.h"
#include "raft/peers/peer_transport.h"
#include "raft/peers/refusal_log.h"
#include "raft/peers/socket.h"

namespace kronika::raft {

class PeerTransportImpl final : public PeerTransport {
 public:
  PeerTransportImpl(AsioLoop& loop, Log& log, PeerTransportOptions options, Greeting greeting)
      : loop_(loop), log_(log), options_(std::move(options)), greeting_(std::move(greeting)) {}
  ~PeerTransportImpl() override;

  Status OpenTls();
  Status Listen();
  void SetHandlers(FrameHandler on_frame, PeerHandler on_peer) override;
  bool Send(BrokerId to, Lane lane, Frame frame) override;
  void Reset(BrokerId peer, LinkId link, Lane lane) override;
  Transport& AddShard(AsioLoop& loop) override { return links_->AddShard({loop.context(), loop}); }
  void SetPeerAddress(BrokerId peer, std::string address, AddressFrom from) override;
  PeerReach Reach(BrokerId peer) const override;
  void Forget(BrokerId peer) override { contacts_[peer] = {}; }
  PeerTlsState TlsState() const override;
  std::size_t GrpcLanes() const override;
  const TlsReloader* tls_files() const override { return tls_ ? &tls_->files() : nullptr; }

 private:
  using Key = std::pair<BrokerId, Lane>;
  using StreamPtr = PeerStreamPtr;
  struct LaneState {
    StreamPtr up;             // carries frames
    StreamPtr dialling;       // said its hello and waits for the answer
    bool connecting = false;  // before that
    std::optional<TimerId> redial;
    std::size_t attempts = 0;
    Instant alone_since;  // while `up` is null
    // A dialler can say why it refused only in its next hello.
    std::optional<Refusal> untold_refusal = std::nullopt;
  };

  // Of every stream.
  PeerStreamEvents MakeEvents();
  PeerStreamLimits Limits() const { return {options_.message_bytes_max, options_.queue_bytes_max}; }
  StreamPtr OverSocket(PeerConnection connected);
  Status AcceptGrpc(PeerConnection connected);
  SocketPlace Place() const { return {loop_.context(), loop_, options_.workers}; }
  void OnFrame(const StreamPtr& stream, Result<Frame> frame);
  void OnHello(const StreamPtr& stream, Slice message);
  void EndAfterHellos(const StreamPtr& stream, const DecodedHello& hello, bool own);
  void OnEnd(const StreamPtr& stream);
  void DialPeer(BrokerId peer);
  void DialAfter(Key key, Duration pause);
  void DialAgain(Key key);
  void Dial(Key key);
  void OnConnected(Key key, const std::string& address, Result<PeerConnection> connected);
  void DialFailed(Key key, const std::string& address, std::string why);
  void GiveUp(const StreamPtr& dialled, std::string why);
  void Refuse(const StreamPtr& stream, const DecodedHello& hello, const Refusal& why);
  void TurnAwayOlder(const StreamPtr& stream, const PeerHello& hello);
  bool Crosses(const PeerStream& stream, const DecodedHello& hello) const;
  void TakeUp(const StreamPtr& stream, const DecodedHello& hello);
  StreamPtr TakeDown(LaneState& lane);
  void ReportDown(PeerState state);
  bool DialsTls() const { return options_.tls.step >= PeerTlsStep::kDial; }
  void CloseDistrusted();
  bool MatchesCertificate(const PeerStream& stream, const PeerHello& hello) const;
  std::vector<PeerLanes> LanesByPeer() const;

  AsioLoop& loop_;
  Log& log_;
  const PeerTransportOptions options_;
  const Greeting greeting_;
  FrameHandler on_frame_;
  PeerHandler on_peer_;
  std::map<BrokerId, PeerContact> contacts_;
  std::map<Key, LaneState> lanes_;
  RefusalLog refusals_{loop_, log_};
  std::uint64_t dials_ = 0;

  std::set<StreamPtr> streams_;  // on sockets of the loop, until their end
  Scope scope_{loop_};
  GrpcConnections grpc_{Place(), MakeEvents(), Limits()};
  std::unique_ptr<PeerTls> tls_;         // null at kOff
  std::unique_ptr<NextStep> next_step_;  // null at kOff and kRequire
  Dialler dialler_{loop_};
  std::unique_ptr<FurtherLinks> links_;
  std::unique_ptr<Callers> callers_;
};

}  // namespace kronika::raft
