// Who dials whom, whose stream stays, and what comes of it; see peer_transport.h.
#include "raft/peers/peer_transport.h"

#include <algorithm>

#include "raft/peers/socket_owner.h"
#include "raft/peers/socket_peer_stream.h"
#include "raft/peers/transport_impl.h"

namespace kronika::raft {
namespace {

constexpr auto kRedialMin = std::chrono::milliseconds(100);
// Each attempt brings a lane up and down at that peer.
constexpr auto kRedialOlder = std::chrono::seconds(1);
// For the connection, the handshake, and the answer to the hello: each may have to be sent twice.
constexpr auto kDialPatience = std::chrono::seconds(3);
// Longer than two hellos may be under way at the same time.
constexpr auto kCrossingMax = std::chrono::seconds(2);
constexpr auto kRefusalReadWithin = std::chrono::seconds(1);

std::string WhyUnanswered(const PeerStream& dialled) {
  if (!dialled.tls_failure.empty()) return "TLS: " + dialled.tls_failure;
  if (dialled.speaks_http)
    return "the remote end responds with HTTP/2 and is probably a proxy, which requires "
           "'peer_transport: grpc'";
  if (dialled.over_grpc) {
    return fmt::format(
        "the remote end did not accept a gRPC stream: it may be a broker that is starting, a "
        "broker with 'peer_transport: sockets' or a different peer_tls, or a proxy whose broker is "
        "down (gRPC error: {:?})",
        dialled.grpc_failure);
  }
  if (dialled.encrypted()) return "the remote broker is not accepting inter-broker connections yet";
  return "the remote end did not accept the inter-broker connection: it may be a broker that is "
         "starting, a broker with 'peer_tls: require', a proxy that needs 'peer_transport: grpc', "
         "or not a broker";
}

}  // namespace

Result<std::unique_ptr<PeerTransport>> PeerTransport::Start(AsioLoop& loop, Log& log,
                                                            PeerTransportOptions options,
                                                            Greeting greeting) {
  auto transport =
      std::make_unique<PeerTransportImpl>(loop, log, std::move(options), std::move(greeting));
  KRONIKA_TRY(transport->OpenTls());
  KRONIKA_TRY(transport->Listen());
  return transport;
}

Status PeerTransportImpl::Listen() {
  links_ = std::make_unique<FurtherLinks>(Place(), log_, options_.self, Limits(), tls_.get());
  if (options_.choice != TransportChoice::kSockets) KRONIKA_TRY(grpc_.Start());
  const auto by_socket = [this](PeerConnection connected) {
    if (next_step_ && connected.session) next_step_->OnHandshake(connected.certified);
    OverSocket(std::move(connected));
  };
  KRONIKA_ASSIGN(callers_,
                 Callers::Listen(loop_, log_, options_.listen_address, tls_.get(),
                                 {.socket = by_socket,
                                  .grpc = std::bind_front(&PeerTransportImpl::AcceptGrpc, this),
                                  .link = std::bind_front(&FurtherLinks::Accept, links_.get()),
                                  .only_own_user = options_.only_own_user}));
  return {};
}

// No stranger may start gRPC inside a broker that has no use for it.
Status PeerTransportImpl::AcceptGrpc(PeerConnection connected) {
  if (options_.choice == TransportChoice::kSockets) {
    return Fail(ErrorCode::kUnsupported,
                "it uses gRPC, but peer_transport is 'sockets' on this broker; set 'accept_grpc'");
  }
  if (next_step_ && connected.session) next_step_->OnHandshake(connected.certified);
  return grpc_.Accept(std::move(connected));
}

std::size_t PeerTransportImpl::GrpcLanes() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      lanes_, [](const auto& entry) { return entry.second.up && entry.second.up->over_grpc; }));
}

PeerTransportImpl::~PeerTransportImpl() {
  callers_.reset();
  links_.reset();
  scope_.End();
  lanes_.clear();  // no stream of gRPC may outlive it
  for (const auto& stream : std::exchange(streams_, {})) stream->Close();
}

PeerStreamEvents PeerTransportImpl::MakeEvents() {
  auto hello = [this](const StreamPtr& stream, Slice message) {
    OnHello(stream, std::move(message));
  };
  auto frame = [this](const StreamPtr& stream, Result<Frame> read) {
    OnFrame(stream, std::move(read));
  };
  auto end = [this](const StreamPtr& stream) {
    streams_.erase(stream);
    OnEnd(stream);
  };
  return {.hello = scope_.Guard(hello), .frame = scope_.Guard(frame), .end = scope_.Guard(end)};
}

PeerTransportImpl::StreamPtr PeerTransportImpl::OverSocket(PeerConnection connected) {
  auto stream = std::make_shared<SocketPeerStream>(
      Place(), std::move(connected.socket), std::move(connected.session), MakeEvents(), Limits());
  stream->certified = connected.certified;
  stream->checked_by = std::move(connected.checked_by);
  streams_.insert(stream);
  stream->Start();
  return stream;
}

bool PeerTransportImpl::Send(BrokerId to, Lane lane, Frame frame) {
  if (frame.link != kMainLink) return links_->on_main_loop().Send(to, lane, std::move(frame));
  auto found = lanes_.find({to, lane});
  return found != lanes_.end() && found->second.up && found->second.up->Send(std::move(frame));
}

// ---- Dialling.

// Nobody could be told of a stream before: from here on peers are dialled.
void PeerTransportImpl::SetHandlers(FrameHandler on_frame, PeerHandler on_peer) {
  on_frame_ = std::move(on_frame);
  on_peer_ = std::move(on_peer);
  links_->on_main_loop().SetHandlers(std::ref(on_frame_), std::ref(on_peer_));
  for (const auto& [peer, contact] : contacts_) DialPeer(peer);
}

void PeerTransportImpl::SetPeerAddress(BrokerId peer, std::string address, AddressFrom from) {
  if (peer == options_.self) return;
  contacts_[peer].Learn(from, std::move(address));
  if (on_peer_) DialPeer(peer);
}

void PeerTransportImpl::DialPeer(BrokerId peer) {
  for (Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp}) {
    lanes_.try_emplace({peer, lane}, LaneState{.alone_since = loop_.Now()});
    DialAfter({peer, lane}, Duration{});
    if (greeting_.polled) return;  // answers on several lanes could overtake each other
  }
}

void PeerTransportImpl::DialAfter(Key key, Duration pause) {
  LaneState& lane = lanes_[key];
  const auto contact = contacts_.find(key.first);
  const bool wanted = !lane.up && !lane.dialling && !lane.connecting && !lane.redial;
  if (!wanted || contact == contacts_.end() || !contact->second.known()) return;
  Instant due = loop_.Now() + pause;
  if (options_.self > key.first) {
    due = std::max(due, lane.alone_since + options_.higher_id_waits);
  }
  lane.redial = scope_.RunAt(due, [this, key] {
    lanes_[key].redial.reset();
    Dial(key);
  });
}

void PeerTransportImpl::DialAgain(Key key) {
  // Spread without randomness: the attempts of the lanes and peers differ by their count.
  DialAfter(key, kRedialMin + std::chrono::milliseconds(37 * (++dials_ % 11)));
}

void PeerTransportImpl::Dial(Key key) {
  LaneState& lane = lanes_[key];
  if (lane.up || !contacts_[key.first].known()) return;
  lane.connecting = true;
  std::string address = contacts_[key.first].AddressFor(lane.attempts++);
  dialler_.Connect(address, kDialPatience, [this, key, address](Result<Descriptor> connected) {
    auto done = std::bind_front(&PeerTransportImpl::OnConnected, this, key, address);
    if (!connected) return done(std::unexpected(std::move(connected).error()));
    if (options_.only_own_user()) {
      Status own = CheckOwnUser(*connected, OtherEnd::kListener);
      if (!own) return done(std::unexpected(std::move(own).error()));
    }
    if (!DialsTls()) return done(PeerConnection{.socket = std::move(*connected)});
    tls_->Dial(std::move(*connected),
               {.peer = key.first,
                .timeout = kDialPatience,
                .http2 = options_.choice == TransportChoice::kGrpc},
               std::move(done));
  });
}

void PeerTransportImpl::OnConnected(Key key, const std::string& address,
                                    Result<PeerConnection> connected) {
  LaneState& lane = lanes_[key];
  lane.connecting = false;
  if (lane.up) return;  // it was dialled meanwhile
  const auto made = std::move(connected).and_then([&](PeerConnection over) -> Result<StreamPtr> {
    if (options_.choice == TransportChoice::kGrpc) return grpc_.Dial(std::move(over), address);
    return OverSocket(std::move(over));
  });
  if (!made) {
    DialFailed(key, address, made.error().text);
    return DialAgain(key);
  }
  const StreamPtr& stream = *made;
  stream->peer = key.first;
  stream->lane = key.second;
  stream->dialled = true;
  stream->address = address;
  lane.dialling = stream;
  stream->SendHello(
      EncodeHello(greeting_.hello(), key.second, std::exchange(lane.untold_refusal, std::nullopt)));
  scope_.RunAfter(kDialPatience, [this, key, waiting = std::weak_ptr<PeerStream>(stream)] {
    const auto silent = waiting.lock();
    if (!silent || lanes_[key].dialling != silent) return;
    GiveUp(silent, "connected, but the inter-broker handshake timed out");
  });
}

// Of a peer that is reached all the same nothing is said.
void PeerTransportImpl::DialFailed(Key key, const std::string& address, std::string why) {
  if (lanes_[key].up) return;
  PeerContact& contact = contacts_[key.first];
  contact.Failed(address, std::move(why));
  if (auto complaint = contact.Complaint(lanes_[key].alone_since, loop_.Now()))
    log_.Warn("broker {} cannot be reached: {}", key.first.value, *complaint);
}

void PeerTransportImpl::GiveUp(const StreamPtr& dialled, std::string why) {
  const Key key{dialled->peer, dialled->lane};
  lanes_[key].dialling.reset();
  DialFailed(key, dialled->address, std::move(why));
  dialled->Close();
}

PeerReach PeerTransportImpl::Reach(BrokerId peer) const {
  return contacts_.contains(peer) ? contacts_.at(peer).Describe() : PeerReach{};
}

// ---- What streams bring.

// The stream that carried the lane's frames, if any, which is now nobody's.
PeerTransportImpl::StreamPtr PeerTransportImpl::TakeDown(LaneState& lane) {
  if (lane.up) lane.alone_since = loop_.Now();
  return std::exchange(lane.up, nullptr);
}

void PeerTransportImpl::ReportDown(PeerState state) {
  if (state.lane == Lane::kLiveness && !lanes_[{state.peer, state.lane}].up)
    links_->End(state.peer);
  if (on_peer_) on_peer_(state);
}

// What came behind it on the same stream is not looked at any more.
void PeerTransportImpl::Reset(BrokerId peer, LinkId link, Lane lane) {
  if (link != kMainLink) return links_->on_main_loop().Reset(peer, link, lane);
  auto found = lanes_.find({peer, lane});
  const StreamPtr stream = found == lanes_.end() ? nullptr : TakeDown(found->second);
  if (!stream) return;
  stream->Close();
  scope_.Post([this, peer, lane] { ReportDown({.peer = peer, .lane = lane}); });
}

void PeerTransportImpl::OnFrame(const StreamPtr& stream, Result<Frame> frame) {
  if (stream->turned_away) return;
  LaneState& lane = lanes_[{stream->peer, stream->lane}];
  if (lane.up != stream) return;  // replaced by another stream
  if (frame) return on_frame_(stream->peer, stream->lane, std::move(*frame));
  TakeDown(lane);
  ReportDown({.peer = stream->peer, .lane = stream->lane, .damaged = true});
}

void PeerTransportImpl::TurnAwayOlder(const StreamPtr& stream, const PeerHello& hello) {
  if (stream->dialled) {
    GiveUp(stream, "it runs a release that is too old for a rolling upgrade");
    DialAfter({stream->peer, stream->lane}, kRedialOlder);
  } else {
    stream->Close();
  }
  if (greeting_.older && OfSameCluster(hello, greeting_.hello()))
    greeting_.older(hello.broker, OlderSign::kHello);
}

void PeerTransportImpl::Refuse(const StreamPtr& stream, const DecodedHello& hello,
                               const Refusal& why) {
  refusals_.Add(hello.peer.broker, why.error.Describe());
  if (!stream->dialled) {
    stream->SendHello(EncodeHello(greeting_.hello(), hello.lane, why));
    // The dialler closes when it has read the refusal; a silent one is closed here.
    loop_.RunAfter(kRefusalReadWithin, [stream] { stream->Close(); });
    return;
  }
  lanes_[{stream->peer, stream->lane}].untold_refusal = why;
  GiveUp(stream, "rejected by this broker: " + why.error.text);
}

// An address led back to this process (`own`), or one side is not formatted yet. Both only say who
// they are.
void PeerTransportImpl::EndAfterHellos(const StreamPtr& stream, const DecodedHello& hello,
                                       bool own) {
  if (!stream->dialled) {
    stream->SendHello(EncodeHello(greeting_.hello(), hello.lane));
    // The loop may outlive this transport, but its streams must not.
    scope_.RunAfter(kRefusalReadWithin, [answered = std::weak_ptr<PeerStream>(stream)] {
      if (const auto open = answered.lock()) open->Close();
    });
    return;
  }
  if (own) return GiveUp(stream, "this address is this broker's own peer_listener");
  if (hello.peer.broker != stream->peer)
    return GiveUp(stream, fmt::format("this is the address of broker {}", hello.peer.broker.value));
  if (!greeting_.polled) return GiveUp(stream, "its data directory is not formatted yet");
  LaneState& lane = lanes_[{stream->peer, stream->lane}];
  lane.dialling.reset();
  lane.alone_since = loop_.Now();
  stream->Close();
  greeting_.polled(hello.peer);
}

void PeerTransportImpl::OnHello(const StreamPtr& stream, Slice message) {
  stream->turned_away = true;  // until it is accepted below
  auto hello = DecodeHello(message);
  if (!hello) {
    refusals_.Add(stream->peer, hello.error().Describe());
    return stream->Close();
  }
  // Nobody takes frames yet, and the dialler tries again; or it was given up meanwhile.
  const bool waits = !stream->dialled || lanes_[{stream->peer, stream->lane}].dialling == stream;
  if (!on_frame_ || !waits) return stream->Close();
  // Before anything of the hello is believed: a refusal in it can end this broker.
  if (!MatchesCertificate(*stream, hello->peer)) {
    const std::string why =
        "the broker or cluster id in its handshake does not match its certificate";
    refusals_.Add(stream->certified, why);
    return stream->dialled ? GiveUp(stream, why) : stream->Close();
  }
  if (hello->is_older) return TurnAwayOlder(stream, hello->peer);
  const BrokerId peer = hello->peer.broker;
  const bool own =
      peer == options_.self && hello->peer.process_nonce == greeting_.hello().process_nonce;
  if (own || greeting_.polled || !hello->peer.bootstrap.empty())
    return EndAfterHellos(stream, *hello, own);
  if (hello->refusal) {
    const std::string& why = hello->refusal->error.text;
    refusals_.Add(peer, "the remote broker reports: " + why);
    if (greeting_.refused && OfSameCluster(hello->peer, greeting_.hello()))
      greeting_.refused(peer, *hello->refusal);
    if (stream->dialled) return GiveUp(stream, "rejected by the remote broker: " + why);
    return stream->Close();
  }
  HelloVerdict valid = greeting_.check(hello->peer);
  if (valid && stream->dialled && (peer != stream->peer || hello->lane != stream->lane)) {
    valid = Fail(
        ErrorCode::kFenced,
        fmt::format("broker {} responded at the address of broker {}; check the peer addresses",
                    peer.value, stream->peer.value));
  }
  // Not able to say yet, or not wanted: the dialler tries again if it has to.
  const bool later = !valid && valid.error().error.code == ErrorCode::kUnavailable;
  if (later || (valid && Crosses(*stream, *hello))) return stream->Close();
  if (!valid) return Refuse(stream, *hello, valid.error());
  TakeUp(stream, *hello);
}

// Whether this side, the lower id, dialled at the same moment: its own stream is the one that
// stays.
bool PeerTransportImpl::Crosses(const PeerStream& stream, const DecodedHello& hello) const {
  const auto lane = lanes_.find({hello.peer.broker, hello.lane});
  if (stream.dialled || lane == lanes_.end() || !lane->second.up) return false;
  const PeerStream& up = *lane->second.up;
  return up.dialled && options_.self < hello.peer.broker &&
         up.process_nonce == hello.peer.process_nonce && loop_.Now() - up.up_since < kCrossingMax;
}

void PeerTransportImpl::TakeUp(const StreamPtr& stream, const DecodedHello& hello) {
  const std::uint64_t boot_epoch = hello.peer.boot_epoch;
  const Key key{hello.peer.broker, hello.lane};
  const PeerHello own = greeting_.hello();
  LaneState& lane = lanes_[key];
  if (const StreamPtr replaced = TakeDown(lane)) {
    replaced->Close();
    ReportDown({.peer = key.first, .lane = key.second, .boot_epoch = boot_epoch});
  }
  stream->turned_away = false;
  stream->boot_epoch = boot_epoch;
  stream->process_nonce = hello.peer.process_nonce;
  stream->peer = key.first;
  stream->lane = key.second;
  stream->up_since = loop_.Now();
  if (stream->dialled) {
    lane.dialling.reset();
    --lane.attempts;  // the next one goes to the same address
  } else {
    stream->SendHello(EncodeHello(own, hello.lane));
    // The lower id's stream is here; what this side tries beside it would only take its place.
    if (lane.dialling && options_.self > key.first) std::exchange(lane.dialling, nullptr)->Close();
  }
  lane.up = stream;
  if (next_step_) next_step_->OnReconnected(key.first);
  PeerContact& contact = contacts_[key.first];
  contact.Reached(stream->address);
  if (contact.Recovered()) log_.Info("broker {} is reachable again", key.first.value);
  const std::size_t further_links = FurtherLinksBetween(own, hello.peer);
  if (key.second == Lane::kLiveness) {
    links_->Begin(key.first, {further_links, own.process_nonce, stream->process_nonce,
                              stream->address, stream->encrypted(), options_.only_own_user()});
  }
  on_peer_({.peer = key.first,
            .lane = key.second,
            .up = true,
            .boot_epoch = boot_epoch,
            .further_links = further_links});
}

void PeerTransportImpl::OnEnd(const StreamPtr& stream) {
  if (stream->peer == kNoBroker) return;  // accepted, and never taken up
  const Key key{stream->peer, stream->lane};
  LaneState& lane = lanes_[key];
  if (lane.up == stream) {
    TakeDown(lane);
    ReportDown({.peer = key.first, .lane = key.second});
  }
  if (lane.dialling == stream) GiveUp(stream, WhyUnanswered(*stream));
  DialAgain(key);
  if (stream->speaks_http && greeting_.older) greeting_.older(key.first, OlderSign::kHttp2);
}

}  // namespace kronika::raft
