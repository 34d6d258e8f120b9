#include "raft/peer_table.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"

namespace kronika::raft {
namespace {

constexpr Duration kClockHeard = std::chrono::seconds(2);

}  // namespace

// Until its hello says more, a peer counts as having no more shards than this broker.
bool PeerTable::Add(BrokerId peer) {
  if (peer == self_ || !peers_.try_emplace(peer).second) return false;
  SetFurtherLinks(peer, options_.shards);
  return true;
}

bool PeerTable::Remove(BrokerId peer) {
  if (peers_.erase(peer) == 0) return false;
  ListLinks();
  return true;
}

bool PeerTable::HasOtherLinks(BrokerId peer, std::size_t count) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() &&
         found->second.links.size() != 1 + std::max(count, options_.shards);
}

void PeerTable::SetFurtherLinks(BrokerId peer, std::size_t count) {
  auto& [links, earlier] = peers_.at(peer);
  for (; links.size() > 1; links.pop_back()) {
    if (links.back()) earlier.Add(links.back()->counters);
  }
  while (links.size() <= std::max(count, options_.shards)) {
    const auto id = static_cast<LinkId>(links.size());
    auto& link = links.emplace_back();
    if (ShardOfLink(id, options_.shards) != options_.shard) continue;
    link = std::make_unique<PeerLink>(peer, environment_.transport, id);
    link->shard_here = options_.shard;
    link->journal = [this] { return hooks_.journal ? hooks_.journal() : Life{}; };
    link->lost = std::bind_front(std::cref(on_lost_), std::ref(*link));
  }
  ListLinks();
}

void PeerTable::ListLinks() {
  links_.clear();
  for (const auto& [id, peer] : peers_) {
    for (const auto& link : peer.links) {
      if (link) links_.push_back(link.get());
    }
  }
}

PeerLink* PeerTable::Link(BrokerId peer) const {
  return Link(peer, static_cast<LinkId>(options_.shard));
}

PeerLink* PeerTable::Link(BrokerId peer, LinkId id) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || id >= found->second.links.size()) return nullptr;
  return found->second.links[id].get();
}

PeerLink* PeerTable::Link(BrokerId peer, const Group& group) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end()) return nullptr;
  const auto& links = found->second.links;
  return links[group.uses_main_link() ? kMainLink : LinkOfGroup(group.id(), links.size() - 1)]
      .get();
}

bool PeerTable::IsLiveFor(const Group& group, BrokerId peer) const {
  const PeerLink* link = Link(peer, group);
  return peer == self_ || (link != nullptr && link->up(Lane::kLiveness));
}

bool PeerTable::IsLive(BrokerId peer) const {
  const PeerLink* link = Link(peer);
  return peer == self_ || (link && link->up(Lane::kLiveness));
}

bool PeerTable::TakesCalls(BrokerId peer) const {
  const PeerLink* link = Link(peer);
  return link && link->up(Lane::kLiveness) && link->up(Lane::kData);
}

bool PeerTable::HeardWithin(BrokerId peer, Duration duration) const {
  const PeerLink* link = Link(peer);
  return link != nullptr && HeardWithin(*link, duration);
}

bool PeerTable::HeardWithin(const PeerLink& link, Duration duration) const {
  return link.up(Lane::kLiveness) && link.last_liveness &&
         environment_.loop.Now() - *link.last_liveness < duration;
}

DiskRoom PeerTable::RoomOf(BrokerId peer) const {
  if (!IsLive(peer) || peer == self_) return DiskRoom::kUnsaid;
  DiskRoom worst = DiskRoom::kUnsaid;
  for (const auto& link : peers_.at(peer).links) {
    if (link) worst = std::max(worst, link->disk_room);
  }
  return worst;
}

std::optional<std::size_t> PeerTable::EntryBytesMaxOf(BrokerId broker) const {
  if (broker == self_) return environment_.store.EntryBytesMax();
  return hooks_.peer_entry_bytes_max ? hooks_.peer_entry_bytes_max(broker) : std::nullopt;
}

std::vector<PeerSnapshot> PeerTable::All() const {
  std::vector<PeerSnapshot> out;
  for (const auto& [id, known] : peers_) {
    const PeerLink* link = Link(id);
    PeerSnapshot peer{.id = id,
                      .connected = link->up(Lane::kLiveness),
                      .counters = known.earlier,
                      .reach = environment_.transport.Reach(id)};
    for (const auto& each : known.links) {
      if (each) peer.counters.Add(each->counters);
    }
    if (peer.connected) peer.reach.problem.clear();
    peer.clock_ahead_ms = link->clock.offset_ms - clock_.OffsetOf(environment_.loop.WallNowMs());
    if (link->last_liveness) {
      auto age = environment_.loop.Now() - *link->last_liveness;
      peer.last_beat_ms = std::chrono::duration_cast<std::chrono::milliseconds>(age).count();
    }
    out.push_back(peer);
  }
  return out;
}

int PeerTable::ElectionRank(const Group& group) const {
  const NodeStatus& status = group.status();
  int rank = 0;
  for (ReplicaId voter : status.membership.voters) {
    if (voter == group.self()) break;
    if (IsLiveFor(group, voter.broker) && voter != status.leader) ++rank;
  }
  return rank;
}

void PeerTable::ResetStreams() {
  for (const PeerLink* link : links_) {
    for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
      environment_.transport.Reset(link->peer(), link->id(), lane);
  }
}

// A broker without metadata is of no generation yet.
bool PeerTable::IsOfAnotherGeneration(const SuperFrame& frame) const {
  return frame.generation != generation_ && frame.metadata_index != 0 && metadata_index_ != 0;
}

Result<SuperFrame> PeerTable::Receive(PeerLink& link, Lane lane, const Frame& frame) {
  const BrokerId from = link.peer();
  ++link.counters.frames_in;
  if (lane == Lane::kLiveness) link.last_liveness = environment_.loop.Now();
  auto decoded = Decode(frame, from, self_);
  if (!decoded) {
    ++link.counters.undecodable;
    environment_.log.Error(
        "rejected a network frame from broker {}: {}; it is dropped. If this repeats, check the "
        "network and the releases of both brokers",
        from.value, decoded.error().Describe());
  } else if (IsOfAnotherGeneration(*decoded)) {
    environment_.log.Error(
        "rejected a network frame from broker {}: it belongs to recovery generation {}, but this "
        "broker is at generation {}",
        from.value, decoded->generation.value, generation_.value);
    decoded = Fail(ErrorCode::kFenced, "the frame belongs to a different recovery generation");
  } else if (lane == Lane::kLiveness) {  // on another lane an older reading may come later
    link.clock = {clock_.OffsetOf(decoded->wall_clock_ms), decoded->clock_confirmed};
    // A broker can be handed a partition before its next tick.
    if (!clock_.has_agreement()) UpdateClock();
  }
  if (!decoded) environment_.transport.Reset(from, link.id(), lane);
  return decoded;
}

// One line for the first and one a minute for what follows: a bad link damages frame after frame.
void PeerTable::CountDamage(PeerLink& link) {
  ++link.counters.damaged;
  if (!link.damage_logged.Next(environment_.loop.Now())) return;
  environment_.log.Error(
      "{} of {} from broker {} failed the checksum; the data was discarded and will be resent; "
      "check the network and both machines' memory",
      link.counters.damaged, Plural(link.counters.damaged + link.counters.frames_in, "frame"),
      link.peer().value);
}

void PeerTable::UpdateClock() {
  if (options_.shard != 0) return;  // its links may be idle, so it follows the main loop
  std::vector<PeerClock> heard;
  for (const auto& [id, peer] : peers_) {
    if (HeardWithin(id, kClockHeard)) heard.push_back(Link(id)->clock);
  }
  // A broker that is cut off would agree with its own clock, and keep to it while it hears only one
  // other, with whom it can lead.
  if (heard.empty() && !links_.empty()) return;
  clock_.Look(heard);
}

void PeerTable::Flush(DiskRoom room) {
  const std::int64_t wall_ms = environment_.loop.WallNowMs();
  const bool clock_confirmed = clock_.IsConfirmed(wall_ms);
  for (PeerLink* link : links_) {
    link->metadata_index = metadata_index_;
    link->generation = generation_;
    link->wall_clock_ms = wall_ms;
    link->clock_confirmed_here = clock_confirmed;
    // Each frame says it: one leaves now, whatever else there is to say.
    if (std::exchange(link->disk_room_here, room) != room)
      link->Open(Lane::kLiveness).journal = Life{};
  }
  FlushLinks();
}

// Links tell when they want to be asked again; one timer serves the earliest.
void PeerTable::FlushLinks() {
  std::optional<Instant> next;
  for (PeerLink* link : links_) {
    if (auto due = link->Flush(environment_.loop.Now())) next = std::min(next.value_or(*due), *due);
  }
  if (!next || (flush_at_ && *flush_at_ <= *next)) return;
  if (flush_at_) scope_.Cancel(flush_timer_);
  flush_at_ = next;
  flush_timer_ = scope_.RunAt(*next, [this] {
    flush_at_.reset();
    FlushLinks();
  });
}

}  // namespace kronika::raft
