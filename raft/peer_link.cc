#include "raft/peer_link.h"

#include <algorithm>
#include <utility>

namespace kronika::raft {

void PeerCounters::Add(const PeerCounters& other) {
  using C = PeerCounters;
  for (const auto counter : {&C::frames_in, &C::frames_out, &C::undecodable, &C::damaged,
                             &C::misdirected, &C::not_yet, &C::stale, &C::refused})
    this->*counter += other.*counter;
}

void PeerLink::Filled(Lane lane, std::size_t payload_bytes) {
  SuperFrame& frame = Open(lane);
  frame.payload_bytes += payload_bytes;
  if (frame.payload_bytes >= kFrameBytes) SendFrame(lane);
}

void PeerLink::Add(GroupMessage message, std::size_t payload_bytes) {
  appends_open_ += message.message.type == MessageType::kAppend ? 1 : 0;
  Open(Lane::kData).messages.push_back(std::move(message));
  Filled(Lane::kData, payload_bytes);
}

void PeerLink::Add(const BeatGroup& beat) {
  beats_out.Add(beat);
  beat_is_urgent_ = beat_is_urgent_ || beat.read_context != 0 || beat.group == kMetadataGroup;
}

void PeerLink::AddLeaders(const std::vector<LeaderState>& states) {
  auto& leaders = Open(Lane::kLiveness).leaders;
  leaders.insert(leaders.end(), states.begin(), states.end());
}

bool PeerLink::JournalIsNews(const Life& life) const {
  return life.journal_end.value_or(0) > journal_told_;
}

void PeerLink::TellJournal() {
  if (!journal || !up(Lane::kLiveness)) return;
  if (const Life life = journal(); JournalIsNews(life)) Open(Lane::kLiveness).journal = life;
}

void PeerLink::SetUp(Lane lane, bool up) {
  up_[static_cast<std::size_t>(lane)] = up;
  if (lane == Lane::kData) owes_answer_ = false;
  journal_told_ = 0;  // the peer may be another process
}

// What is open on `lane` and could go.
bool PeerLink::MayHold(Lane lane) const {
  const SuperFrame& frame = open_[static_cast<std::size_t>(lane)];
  switch (lane) {
    case Lane::kLiveness:
      return frame.empty() && !beat_is_urgent_ && !sleep_out.due();
    case Lane::kData:
      return owes_answer_ && frame.OnlyMessages() && frame.messages.size() == appends_open_ &&
             frame.payload_bytes < kHeldBytesMax;
    case Lane::kCatchUp:
      return false;
  }
  std::unreachable();
}

std::optional<Instant> PeerLink::Flush(Instant now) {
  std::optional<Instant> next;
  for (Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp}) {
    const bool beats = lane == Lane::kLiveness &&
                       (!beats_out.empty() || sleep_out.HasNews() || sleep_in.HasNews());
    auto& since = held_since_[static_cast<std::size_t>(lane)];
    if (Open(lane).empty() && !beats) {
      since.reset();
      continue;
    }
    const Instant due = since.value_or(now) + (lane == Lane::kData ? kAppendHoldMax : kBeatHoldMax);
    if (now < due && MayHold(lane)) {
      since = since.value_or(now);
      next = std::min(next.value_or(due), due);
      continue;
    }
    since.reset();
    if (lane == Lane::kLiveness) SealBeats();
    SendFrame(lane);
  }
  return next;
}

void PeerLink::SealBeats() {
  SuperFrame& frame = Open(Lane::kLiveness);
  frame.beat = beats_out.Seal();
  frame.sleep = sleep_out.Seal();
  frame.sleep_answer = sleep_in.Seal();
  beat_is_urgent_ = false;
}

bool PeerLink::Transmit(Lane lane, const SuperFrame& frame) {
  Frame encoded = Encode(frame);
  encoded.link = id_;
  return transport_.Send(peer_, lane, std::move(encoded));
}

void PeerLink::SendFrame(Lane lane) {
  SuperFrame frame;
  std::swap(frame, Open(lane));
  Open(lane).messages.reserve(frame.messages.size());
  if (lane == Lane::kData && std::exchange(appends_open_, 0) > 0) owes_answer_ = true;
  frame.metadata_index = metadata_index;
  frame.generation = generation;
  frame.wall_clock_ms = wall_clock_ms;
  frame.clock_confirmed = clock_confirmed_here;
  frame.disk_room = disk_room_here;
  frame.journal_shard = shard_here;
  frame.journal = journal ? std::optional(journal()) : std::nullopt;
  if (frame.journal && !JournalIsNews(*frame.journal)) frame.journal.reset();
  if (up(lane) && Transmit(lane, frame)) {
    ++counters.frames_out;
    if (frame.journal) journal_told_ = *frame.journal->journal_end;
    return;
  }
  if (!up(lane)) return;
  ++counters.refused;
  if (lost) lost(frame);
}

}  // namespace kronika::raft
