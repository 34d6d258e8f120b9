// See further_links.h.
#include "raft/peers/further_links.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "raft/peers/socket_owner.h"

namespace kronika::raft {
namespace {

constexpr std::size_t kLinkDialsPerPeerMax = 4;
constexpr auto kLinkDialPatience = std::chrono::seconds(3);
constexpr auto kLinkRedialPause = std::chrono::milliseconds(100);
constexpr std::size_t kLinkBackoffMaxMs = 900;
// A peer that starts or stops refuses each of its lanes a few times.
constexpr std::size_t kSilentFailuresPerLane = 10;

}  // namespace

FurtherLinks::FurtherLinks(SocketPlace place, Log& log, BrokerId self, PeerStreamLimits limits,
                           PeerTls* tls)
    : loop_(place.loop), log_(log), self_(self), limits_(limits), tls_(tls) {
  AddLoop(place, Mailbox::ConnectDirectly());
}

FurtherLinks::~FurtherLinks() {
  for (const OfLoop& each : loops_) {
    each.ends.first->Close();
    each.ends.second->Close();
  }
}

Transport& FurtherLinks::AddShard(SocketPlace place) {
  return AddLoop(place, Mailbox::Connect(loop_, place.loop));
}

Transport& FurtherLinks::AddLoop(SocketPlace place, Mailbox::Ends ends) {
  auto streams = std::make_unique<LinkStreams>(
      place, limits_, CallAcross(*ends.second, std::bind_front(&FurtherLinks::OnEnd, this)));
  loops_.push_back({std::move(ends), std::move(streams)});
  return *loops_.back().streams;
}

void FurtherLinks::Begin(BrokerId peer, Session session) {
  End(peer);
  if (session.further_links == 0) return;
  Peer& begun = peers_[peer] = {.session = std::move(session), .number = ++last_number_};
  if (begun.session.address.empty()) return;
  for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp}) {
    for (std::size_t link = 1; link <= begun.session.further_links; ++link)
      begun.waiting.push_back({peer, static_cast<LinkId>(link), lane});
  }
  DialWaiting(begun);
}

void FurtherLinks::End(BrokerId peer) {
  if (peers_.erase(peer) == 0) return;
  for (const OfLoop& each : loops_)
    each.ends.first->Send([streams = each.streams.get(), peer] { streams->CloseAll(peer); });
}

FurtherLinks::Peer* FurtherLinks::Find(const Attempt& attempt) {
  const auto found = peers_.find(attempt.lane.peer);
  return found != peers_.end() && found->second.number == attempt.session ? &found->second
                                                                          : nullptr;
}

LinkHello FurtherLinks::HelloOf(const LinkLane& lane, const Session& session) const {
  return {self_, session.own_process, session.peer_process, lane.link, lane.lane};
}

void FurtherLinks::DialWaiting(Peer& peer) {
  for (; !peer.waiting.empty() && peer.dialling < kLinkDialsPerPeerMax; peer.waiting.pop_front()) {
    ++peer.dialling;
    dialler_.Connect(peer.session.address, kLinkDialPatience,
                     std::bind_front(&FurtherLinks::OnConnected, this,
                                     Attempt{peer.waiting.front(), peer.number}));
  }
}

void FurtherLinks::OnConnected(const Attempt& attempt, Result<Descriptor> connected) {
  const Peer* peer = Find(attempt);
  if (peer == nullptr) return;
  if (!connected) return OnDialled(attempt, std::unexpected(std::move(connected).error()));
  if (peer->session.only_own_user) {
    Status own = CheckOwnUser(*connected, OtherEnd::kListener);
    if (!own) return OnDialled(attempt, std::unexpected(std::move(own).error()));
  }
  // The buffer of a new socket takes it whole.
  const std::string hello = HelloOf(attempt.lane, peer->session).Encode();
  if (::send(connected->get(), hello.data(), hello.size(), MSG_NOSIGNAL) != std::ssize(hello))
    return OnDialled(attempt, Fail(ErrorCode::kIo, "the connection was closed"));
  if (!peer->session.encrypted)
    return OnDialled(attempt, PeerConnection{.socket = std::move(*connected)});
  tls_->Dial(std::move(*connected), {.peer = attempt.lane.peer, .timeout = kLinkDialPatience},
             scope_.Guard(std::bind_front(&FurtherLinks::OnDialled, this, attempt)));
}

void FurtherLinks::OnDialled(const Attempt& attempt, Result<PeerConnection> made) {
  Peer* peer = Find(attempt);
  if (peer == nullptr) return;
  --peer->dialling;
  if (made) {
    HandOver(*peer, attempt.lane, HelloOf(attempt.lane, peer->session), std::move(*made));
  } else {
    NoteFailure(*peer, attempt.lane, made.error().text);
    DialAgain(*peer, attempt.lane);
  }
  // Handing over can run the manager, which may have closed the main link.
  if (Peer* still = Find(attempt)) DialWaiting(*still);
}

// A connection that does not fit belongs to a main link that has closed, as its dialler will see.
void FurtherLinks::Accept(const LinkHello& hello, PeerConnection connection) {
  const auto found = peers_.find(hello.dialler);
  if (found == peers_.end()) return;
  const Session& session = found->second.session;
  if (!session.address.empty() || hello.dialler_process != session.peer_process ||
      hello.acceptor_process != session.own_process || hello.link > session.further_links ||
      connection.certified != (session.encrypted ? hello.dialler : kNoBroker))
    return;
  HandOver(found->second, {hello.dialler, hello.link, hello.lane}, hello, std::move(connection));
}

void FurtherLinks::HandOver(Peer& peer, const LinkLane& lane, const LinkHello& hello,
                            PeerConnection made) {
  peer.lanes[lane] = {++last_number_, made.checked_by};
  LinkConnection given{lane, last_number_, peer.session.further_links, hello.Encode(),
                       std::move(made)};
  const OfLoop& owner = loops_[ShardOfLink(lane.link, loops_.size() - 1)];
  owner.ends.first->Send([streams = owner.streams.get(), given = std::move(given)]() mutable {
    streams->Adopt(std::move(given));
  });
}

void FurtherLinks::OnEnd(LinkLane lane, std::uint64_t number, bool was_up) {
  const auto found = peers_.find(lane.peer);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  const auto handed = peer.lanes.find(lane);
  if (handed == peer.lanes.end() || handed->second.number != number) return;
  peer.lanes.erase(handed);
  if (peer.session.address.empty()) return;
  if (was_up) {
    peer.failures = 0;
  } else {
    NoteFailure(peer, lane, "the remote end closed the connection, or did not answer");
  }
  DialAgain(peer, lane);
}

void FurtherLinks::NoteFailure(Peer& peer, const LinkLane& lane, std::string_view why) {
  const std::size_t silent = kSilentFailuresPerLane * kLanes * peer.session.further_links;
  if (++peer.failures <= silent || !failures_logged_.Next(loop_.Now())) return;
  log_.Warn(
      "cannot open link {} to broker {} at {}, so its partitions do not replicate: {}. Brokers "
      "with shards need plain TCP connections to each other, without an HTTP/2 or TLS proxy",
      lane.link, lane.peer.value, peer.session.address, why);
}

// The pause grows with the failures, and differs between brokers and lanes without randomness.
void FurtherLinks::DialAgain(const Peer& peer, const LinkLane& lane) {
  const std::size_t spread = (peer.failures + static_cast<std::size_t>(self_.value)) % 11;
  const std::size_t extra_ms = std::min(peer.failures * (5 + spread), kLinkBackoffMaxMs);
  scope_.RunAfter(kLinkRedialPause + std::chrono::milliseconds(extra_ms),
                  [this, attempt = Attempt{lane, peer.number}] {
                    Peer* found = Find(attempt);
                    if (found == nullptr) return;
                    found->waiting.push_back(attempt.lane);
                    DialWaiting(*found);
                  });
}

std::vector<BrokerId> FurtherLinks::FindDistrusted() const {
  std::vector<BrokerId> out;
  for (const auto& [id, peer] : peers_) {
    const auto is_distrusted = [this](const auto& lane) {
      return lane.second.checked_by && !tls_->StillTrusts(*lane.second.checked_by);
    };
    if (std::ranges::any_of(peer.lanes, is_distrusted)) out.push_back(id);
  }
  return out;
}

}  // namespace kronika::raft
