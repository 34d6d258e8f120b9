#include "raft/fake/fake_transport.h"

#include <algorithm>
#include <utility>

#include "base/scope.h"
#include "raft/wire/frame_bytes.h"

namespace kronika::raft {

using std::chrono::milliseconds;

namespace {

constexpr std::size_t kRepeatsMax = 64;  // of one lane
constexpr int kAttemptsUntilHigherDials = 4;

}  // namespace

class SimNetwork::End final : public Transport {
 public:
  End(SimNetwork& network, BrokerId self, SimLoop& loop, Greeting greeting)
      : network_(network), self_(self), loop_(loop), greeting_(std::move(greeting)) {}
  ~End() override {
    if (greeting_.hello) {
      network_.Detach(self_);
    } else {
      std::ranges::replace(network_.shard_ends_[self_], this, nullptr);
    }
  }

  void SetHandlers(FrameHandler on_frame, PeerHandler on_peer) override {
    on_frame_ = std::move(on_frame);
    on_peer_ = std::move(on_peer);
    if (greeting_.hello) network_.OnHandlers(self_);
  }
  bool Send(BrokerId to, Lane lane, Frame frame) override {
    return network_.Send(self_, to, lane, std::move(frame));
  }
  void Reset(BrokerId peer, LinkId link, Lane lane) override {
    network_.Reset(KeyOf(self_, peer, lane, link));
  }

  void Deliver(BrokerId from, Lane lane, Frame frame) {
    Ask([this, from, lane, frame = std::move(frame)]() mutable {
      on_frame_(from, lane, std::move(frame));
    });
  }
  void Tell(PeerState state) {
    Ask([this, state] { on_peer_(state); });
  }
  // In its own process, and never if that dies first.
  void Ask(Thunk question) { loop_.Post(scope_.Guard(std::move(question))); }
  void TellRefusal(BrokerId by, Refusal why) {
    if (!greeting_.refused) return;
    Ask([this, by, why = std::move(why)] { greeting_.refused(by, why); });
  }
  bool takes_frames() const { return on_frame_ != nullptr; }
  const Greeting& greeting() const { return greeting_; }

 private:
  SimNetwork& network_;
  const BrokerId self_;
  SimLoop& loop_;
  const Greeting greeting_;  // empty in the end of a shard
  FrameHandler on_frame_;
  PeerHandler on_peer_;
  Scope scope_{loop_};
};

SimNetwork::SimNetwork(SimScheduler& scheduler, Rng& rng) : loop_(scheduler), rng_(rng) {}
SimNetwork::~SimNetwork() = default;

SimNetwork::LaneKey SimNetwork::KeyOf(BrokerId a, BrokerId b, Lane lane, LinkId link) {
  return {std::min(a, b), std::max(a, b), lane, link};
}

SimNetwork::End* SimNetwork::EndOf(BrokerId broker, LinkId link) const {
  const auto shards = shard_ends_.find(broker);
  if (link != kMainLink && shards != shard_ends_.end())
    return shards->second[ShardOfLink(link, shards->second.size()) - 1];
  const auto main = ends_.find(broker);
  return main == ends_.end() ? nullptr : main->second;
}

std::size_t SimNetwork::FurtherLinks(LaneKey key) const {
  const auto count = [this](BrokerId broker) {
    return shard_ends_.contains(broker) ? shard_ends_.at(broker).size() : 0;
  };
  return std::max(count(key.low), count(key.high));
}

std::unique_ptr<Transport> SimNetwork::AttachShard(BrokerId self, SimLoop& loop) {
  auto end = std::make_unique<End>(*this, self, loop, Greeting());
  shard_ends_[self].push_back(end.get());
  return end;
}

Duration SimNetwork::Within(Duration low, Duration high) {
  if (high <= low) return low;
  return low + Duration(static_cast<std::int64_t>(
                   rng_.Below(static_cast<std::uint64_t>((high - low).count()))));
}

std::unique_ptr<Transport> SimNetwork::Attach(BrokerId self, SimLoop& loop,
                                              std::uint64_t boot_epoch) {
  return Attach(self, loop,
                {.hello =
                     [self, boot_epoch] {
                       return PeerHello{.cluster_id = "", .broker = self, .boot_epoch = boot_epoch};
                     },
                 .check = [](const PeerHello&) { return Status(); }});
}

std::unique_ptr<Transport> SimNetwork::Attach(BrokerId self, SimLoop& loop, Greeting greeting) {
  auto end = std::make_unique<End>(*this, self, loop, std::move(greeting));
  for (const auto& [other, other_end] : ends_) {
    for (Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
      lanes_.try_emplace(KeyOf(self, other, lane));
  }
  ends_.emplace(self, end.get());
  return end;
}

void SimNetwork::Detach(BrokerId self) {
  ends_.erase(self);
  shard_ends_.erase(self);
  std::erase_if(known_, [self](const auto& known) { return known.first.first == self; });
  for (auto& [key, state] : lanes_) {
    if (key.low == self || key.high == self) Reset(key);
  }
}

void SimNetwork::OnHandlers(BrokerId self) {
  for (const auto& [key, state] : lanes_) {
    if (key.link == kMainLink && (key.low == self || key.high == self)) ScheduleConnect(key);
  }
}

void SimNetwork::Learn(BrokerId self, BrokerId peer, std::string address, AddressFrom from) {
  known_[{self, peer}].contact.Learn(from, std::move(address));
}

// One attempt.
bool SimNetwork::Finds(BrokerId dialler, BrokerId peer) {
  const auto listening = listening_.find(peer);
  if (listening == listening_.end()) return true;
  const auto known = known_.find({dialler, peer});
  return known != known_.end() &&
         known->second.contact.AddressFor(known->second.attempts++) == listening->second;
}

void SimNetwork::Cut(BrokerId from, BrokerId to) {
  cuts_.emplace(from, to);
}

void SimNetwork::Delay(BrokerId from, BrokerId to, Duration delay) {
  delays_[{from, to}] = delay;
}

void SimNetwork::ResetAll(BrokerId broker) {
  for (auto& [key, state] : lanes_) {
    if (state.up && (key.low == broker || key.high == broker)) Reset(key);
  }
}

void SimNetwork::HealAll() {
  cuts_.clear();
  delays_.clear();
}

bool SimNetwork::Send(BrokerId from, BrokerId to, Lane lane, Frame frame) {
  LaneKey key = KeyOf(from, to, lane, frame.link);
  auto found = lanes_.find(key);
  if (found == lanes_.end() || !found->second.up) return false;
  LaneState& state = found->second;
  std::size_t side = from == key.low ? 0 : 1;
  std::size_t bytes = frame.size();
  if (state.queued_bytes[side] + bytes > options.queue_bytes_max && state.queued_bytes[side] > 0) {
    ++counters_.refused;
    return false;
  }
  ScheduleArrival(key, from, to, std::move(frame));
  return true;
}

void SimNetwork::ScheduleArrival(LaneKey key, BrokerId from, BrokerId to, Frame frame) {
  LaneState& state = lanes_[key];
  const std::size_t side = from == key.low ? 0 : 1;
  state.queued_bytes[side] += frame.size();
  Instant arrival = loop_.Now() + Within(options.latency_min, options.latency_max) +
                    options.lane_delay[static_cast<std::size_t>(key.lane)];
  if (auto delayed = delays_.find({from, to}); delayed != delays_.end())
    arrival = arrival + delayed->second;
  arrival = std::max(arrival, state.last_arrival[side]);
  state.last_arrival[side] = arrival;
  Sent sent{from, to, FrameChecksum(frame), std::move(frame)};
  loop_.RunAt(arrival, [this, key, epoch = state.epoch, sent = std::move(sent)]() mutable {
    Arrive(key, epoch, std::move(sent));
  });
}

// One byte of it is another; what the sender still holds is not touched.
Frame SimNetwork::Altered(const Frame& frame) {
  ++counters_.altered;
  Frame out{.header = frame.header, .payload = {}};
  for (const auto& slice : frame.payload) out.payload.push_back(Slice::CopyOf(slice.bytes()));
  std::size_t at = rng_.Below(frame.size());
  const auto change = static_cast<std::uint8_t>(1 + rng_.Below(255));
  if (at < out.header.size()) {
    out.header[at] = static_cast<char>(out.header[at] ^ change);
    return out;
  }
  at -= out.header.size();
  for (auto& slice : out.payload) {
    if (at < slice.size()) {
      slice.mutable_bytes()[at] ^= std::byte{change};
      break;
    }
    at -= slice.size();
  }
  return out;
}

void SimNetwork::Arrive(LaneKey key, std::uint64_t epoch, Sent sent) {
  const auto [from, to] = std::pair(sent.from, sent.to);
  LaneState& state = lanes_[key];
  if (!state.up || state.epoch != epoch) return;
  Frame& frame = sent.frame;
  state.queued_bytes[from == key.low ? 0 : 1] -= frame.size();
  if (state.broken || cuts_.contains({from, to}) || rng_.Chance(options.loss)) {
    ++counters_.lost;
    return Break(key, cuts_.contains({from, to}) ? milliseconds(3000) : milliseconds(100));
  }
  if (frame.size() > 0 && rng_.Chance(options.flips)) frame = Altered(frame);
  frame.payload_crc = 0;  // a receiver goes by the bytes
  const std::uint32_t crc = FrameChecksum(frame);
  if (sent.checksum != crc) return Reset(key, to);
  for (std::uint64_t word :
       {static_cast<std::uint64_t>(loop_.Now().since_start.count()),
        static_cast<std::uint64_t>(from.value), static_cast<std::uint64_t>(to.value),
        static_cast<std::uint64_t>(key.lane), static_cast<std::uint64_t>(crc)}) {
    digest_ = (digest_ ^ word) * 0x100000001b3ULL;
  }
  ++counters_.delivered;
  if (rng_.Chance(options.repeat) && state.repeats.size() < kRepeatsMax)
    state.repeats.push_back({from, to, frame});
  frame.link = key.link;
  if (End* end = EndOf(to, key.link)) end->Deliver(from, key.lane, std::move(frame));
}

void SimNetwork::Break(LaneKey key, Duration within) {
  LaneState& state = lanes_[key];
  if (state.broken) return;
  state.broken = true;
  loop_.RunAfter(Within(milliseconds(1), within), [this, key, epoch = state.epoch] {
    if (lanes_[key].epoch == epoch) Reset(key);
  });
}

void SimNetwork::Reset(LaneKey key, BrokerId finder) {
  LaneState& state = lanes_[key];
  bool was_up = state.up;
  state = LaneState{.epoch = state.epoch + 1, .repeats = std::move(state.repeats)};
  if (was_up) {
    ++counters_.resets;
    if (key.link == kMainLink && key.lane == Lane::kLiveness) {
      for (const auto& [other, other_state] : lanes_) {
        if (other.link != kMainLink && other.low == key.low && other.high == key.high) Reset(other);
      }
    }
    Tell(key.low, key, false, finder == key.low);
    Tell(key.high, key, false, finder == key.high);
  }
  ScheduleConnect(key);
}

void SimNetwork::ScheduleConnect(LaneKey key) {
  loop_.RunAfter(Within(milliseconds(1), milliseconds(key.link == kMainLink ? 500 : 100)),
                 [this, key, epoch = lanes_[key].epoch] {
                   if (lanes_[key].epoch == epoch) TryConnect(key);
                 });
}

// Both main loops pass the connection on, and then both shards answer.
void SimNetwork::TryConnectLink(LaneKey key) {
  LaneState& state = lanes_[key];
  if (state.up || state.greeting || !lanes_[KeyOf(key.low, key.high, Lane::kLiveness)].up ||
      key.link > FurtherLinks(key))
    return;
  const std::array ends = {EndOf(key.low, kMainLink), EndOf(key.high, kMainLink),
                           EndOf(key.low, key.link), EndOf(key.high, key.link)};
  if (std::ranges::any_of(ends, [](const End* end) { return !end || !end->takes_frames(); }))
    return ScheduleConnect(key);
  state.greeting = true;
  const auto missing = std::make_shared<std::size_t>(ends.size());
  for (End* end : ends) {
    end->Ask([this, key, missing, epoch = state.epoch] {
      if (--*missing == 0 && lanes_[key].epoch == epoch) BringUp(key);
    });
  }
}

void SimNetwork::TryConnect(LaneKey key) {
  if (key.link != kMainLink) return TryConnectLink(key);
  LaneState& state = lanes_[key];
  // Who starts is dialled again once it takes frames, as the real transport refuses hellos till
  // then.
  const auto ready = [this](BrokerId broker) {
    const auto end = ends_.find(broker);
    return end != ends_.end() && end->second->takes_frames();
  };
  if (state.up || state.greeting || !ready(key.low) || !ready(key.high)) return;
  if (cuts_.contains({key.low, key.high}) || cuts_.contains({key.high, key.low}))
    return ScheduleConnect(key);
  if (!Finds(key.low, key.high) && !Finds(key.high, key.low)) {
    ++counters_.not_found;
    return ScheduleConnect(key);
  }
  state.greeting = true;
  // Who is dialled judges first. As in the real transport, the higher id dials when that fails.
  const bool higher_dials = ++state.attempts % kAttemptsUntilHigherDials == 0;
  const BrokerId dialler = higher_dials ? key.high : key.low;
  Greet(key, higher_dials ? key.low : key.high,
        [this, key, dialler] { Greet(key, dialler, [this, key] { BringUp(key); }); });
}

// Goes on if `judge` takes what the other side says of itself.
void SimNetwork::Greet(LaneKey key, BrokerId judge, Thunk accepted) {
  const BrokerId peer = judge == key.low ? key.high : key.low;
  ends_.at(judge)->Ask([this, key, judge, peer, epoch = lanes_[key].epoch,
                        accepted = std::move(accepted)]() mutable {
    LaneState& state = lanes_[key];
    if (state.epoch != epoch) return;  // the other one died, which begins anew
    const HelloVerdict judged =
        ends_.at(judge)->greeting().check(ends_.at(peer)->greeting().hello());
    if (judged) return accepted();
    ++counters_.turned_away;
    if (judged.error().error.code != ErrorCode::kUnavailable)
      ends_.at(peer)->TellRefusal(judge, judged.error());
    state.greeting = false;
    ScheduleConnect(key);
  });
}

void SimNetwork::BringUp(LaneKey key) {
  LaneState& state = lanes_[key];
  state.greeting = false;
  if (cuts_.contains({key.low, key.high}) || cuts_.contains({key.high, key.low}))
    return ScheduleConnect(key);
  state.up = true;
  state.attempts = 0;
  Tell(key.low, key, true);
  Tell(key.high, key, true);
  if (key.link == kMainLink && key.lane == Lane::kLiveness) {
    for (std::size_t link = 1; link <= FurtherLinks(key); ++link) {
      for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
        ScheduleConnect({key.low, key.high, lane, static_cast<LinkId>(link)});
    }
  }
  for (auto& repeat : std::exchange(state.repeats, {})) {
    ++counters_.repeated;
    ScheduleArrival(key, repeat.from, repeat.to, std::move(repeat.frame));
  }
}

void SimNetwork::Tell(BrokerId whom, LaneKey key, bool up, bool damaged) {
  End* end = EndOf(whom, key.link);
  if (end == nullptr) return;
  const BrokerId about = whom == key.low ? key.high : key.low;
  auto other = ends_.find(about);
  std::uint64_t boot_epoch =
      other == ends_.end() ? 0 : other->second->greeting().hello().boot_epoch;
  end->Tell({.peer = about,
             .lane = key.lane,
             .up = up,
             .boot_epoch = boot_epoch,
             .damaged = damaged,
             .link = key.link,
             .further_links = FurtherLinks(key)});
}

}  // namespace kronika::raft
