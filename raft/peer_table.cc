#include "raft/peer_table.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"

namespace kronika::raft {
namespace {

constexpr Duration kClockHeard = std::chrono::seconds(2);

}  // namespace

PeerLink* PeerTable::Add(BrokerId peer) {
  if (peer == self_ || links_.contains(peer)) return nullptr;
  auto& link = links_[peer] = std::make_unique<PeerLink>(peer, environment_.transport);
  link->journal = [this] { return hooks_.journal ? hooks_.journal() : Life{}; };
  return link.get();
}

PeerLink* PeerTable::Link(BrokerId peer) const {
  auto found = links_.find(peer);
  return found == links_.end() ? nullptr : found->second.get();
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
  return link && link->up(Lane::kLiveness) && link->last_liveness &&
         environment_.loop.Now() - *link->last_liveness < duration;
}

DiskRoom PeerTable::RoomOf(BrokerId peer) const {
  const PeerLink* link = Link(peer);
  return link ? link->disk_room : DiskRoom::kUnsaid;
}

std::optional<std::size_t> PeerTable::EntryBytesMaxOf(BrokerId broker) const {
  if (broker == self_) return environment_.store.EntryBytesMax();
  return hooks_.peer_entry_bytes_max ? hooks_.peer_entry_bytes_max(broker) : std::nullopt;
}

std::vector<PeerSnapshot> PeerTable::All() const {
  std::vector<PeerSnapshot> out;
  for (const auto& [id, link] : links_) {
    PeerSnapshot peer{.id = id,
                      .connected = link->up(Lane::kLiveness),
                      .counters = link->counters,
                      .reach = environment_.transport.Reach(id)};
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
    if (IsLive(voter.broker) && voter != status.leader) ++rank;
  }
  return rank;
}

void PeerTable::ResetStreams() {
  for (const auto& [peer, link] : links_) {
    for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
      environment_.transport.Reset(peer, lane);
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
  if (!decoded) environment_.transport.Reset(from, lane);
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
  std::vector<PeerClock> heard;
  for (const auto& [id, link] : links_) {
    if (HeardWithin(id, kClockHeard)) heard.push_back(link->clock);
  }
  // A broker that is cut off would agree with its own clock, and keep to it while it hears only one
  // other, with whom it can lead.
  if (heard.empty() && !links_.empty()) return;
  clock_.Look(heard);
}

void PeerTable::Flush(DiskRoom room) {
  const std::int64_t wall_ms = environment_.loop.WallNowMs();
  const bool clock_confirmed = clock_.IsConfirmed(wall_ms);
  for (auto& [id, link] : links_) {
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
  for (auto& [id, link] : links_) {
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
