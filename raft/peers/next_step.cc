// See next_step.h.
#include "raft/peers/next_step.h"

#include <fmt/format.h>

#include "raft/wire/transport.h"

namespace kronika::raft {
namespace {

constexpr auto kTick = std::chrono::milliseconds(500);
constexpr auto kTrialPatience = std::chrono::seconds(3);
// Files change without a restart, so a trial is repeated and holds for a while only.
constexpr auto kTrialEvery = std::chrono::seconds(3);
constexpr auto kTrialHolds = std::chrono::seconds(10);

}  // namespace

NextStep::NextStep(Loop& loop, Log& log, PeerTls& tls,
                   std::function<std::vector<PeerLanes>()> peers)
    : loop_(loop),
      log_(log),
      tls_(tls),
      peers_(std::move(peers)),
      timer_(loop.RunAfterPeriod(kTick, [this] { Tick(); })) {}

void NextStep::OnReconnected(BrokerId peer) {
  Trial& trial = trials_[peer];
  trial.passed.reset();
  trial.failure.clear();
  trial.due = loop_.Now();
}

void NextStep::Tick() {
  timer_ = loop_.RunAfterPeriod(kTick, [this] { Tick(); });
  const bool accepts = tls_.step() == PeerTlsStep::kAccept;
  for (const PeerLanes& lanes : peers_()) {
    if (accepts && lanes.plain > 0) Try(lanes.peer, lanes.address);
  }
  // What lasts less than a tick is not worth a line.
  const std::string obstacle = Obstacle();
  if (std::exchange(seen_, obstacle) != obstacle || told_ == obstacle) return;
  told_ = obstacle;
  const std::string_view next = accepts ? "dial" : "require";
  if (obstacle.empty()) {
    log_.Info(
        "peer_tls: '{}' is safe for this broker; switch to it once every broker has logged this",
        next);
  } else {
    log_.Info("peer_tls: '{}' is not safe yet: {}", next, obstacle);
  }
}

void NextStep::Try(BrokerId peer, const std::string& address) {
  Trial& trial = trials_[peer];
  if (trial.running || loop_.Now() < trial.due) return;
  trial.running = true;
  trial.due = loop_.Now() + kTrialEvery;
  dialler_.Connect(address, kTrialPatience, [this, peer](Result<Descriptor> connected) {
    // A peer that cannot be dialled may still dial this broker.
    if (!connected) return EndTrial(peer, connected.error().text);
    tls_.Dial(std::move(*connected), {.peer = peer, .timeout = kTrialPatience},
              [this, peer](const Result<PeerConnection>& made) {
                trials_[peer].passed = made ? std::optional(loop_.Now()) : std::nullopt;
                EndTrial(peer, made ? "" : made.error().text);
              });
  });
}

void NextStep::EndTrial(BrokerId peer, std::string failure) {
  trials_[peer].running = false;
  trials_[peer].failure = std::move(failure);
}

std::string NextStep::Obstacle() const {
  // The restart would read these files.
  if (!tls_.files().stats().refusal.empty()) return tls_.files().stats().refusal;
  for (const PeerLanes& lanes : peers_()) {
    if (const std::string why = ObstacleAt(lanes); !why.empty())
      return fmt::format("broker {} {}", lanes.peer.value, why);
  }
  return {};
}

std::string NextStep::ObstacleAt(const PeerLanes& lanes) const {
  if (lanes.plain + lanes.encrypted < kLanes) return "is not connected";
  if (lanes.plain == 0) return {};
  if (tls_.step() != PeerTlsStep::kAccept) return "still connects without TLS";
  const Trial trial = trials_.contains(lanes.peer) ? trials_.at(lanes.peer) : Trial{};
  if (trial.passed && loop_.Now() - *trial.passed < kTrialHolds) return {};
  if (trial.failure.empty()) return "has not been tested with TLS yet";
  return fmt::format("failed a TLS test connection to {}: {}", lanes.address, trial.failure);
}

}  // namespace kronika::raft
