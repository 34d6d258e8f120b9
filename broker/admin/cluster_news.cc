// When which line is due; see cluster_news.h.
#include "broker/admin/cluster_news.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/plural.h"

namespace kronika::broker {
namespace {

constexpr Duration kNewsPeriod = std::chrono::milliseconds(500);
constexpr Duration kSettled = std::chrono::seconds(1);
// News of partitions come after their cause, the loss of a broker.
constexpr Duration kSummedUp = std::chrono::seconds(2);
constexpr Duration kSummedUpAtLast = std::chrono::seconds(5);
constexpr Duration kFirstWord = std::chrono::seconds(10);
constexpr Duration kWithoutLeader = std::chrono::seconds(5);
constexpr Duration kRefill = std::chrono::minutes(1);
constexpr Duration kForgetPeriod = std::chrono::minutes(1);
constexpr std::size_t kPairsMax = 8;  // of brokers that partitions moved between, in one line

auto Seconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

std::string_view PartitionsInWords(std::size_t count) {
  return count == 1 ? "partition" : "partitions";
}

}  // namespace

bool ClusterNews::Allowance::Take(Instant now) {
  spent_ = std::max(Duration{}, spent_ - (now - std::exchange(at_, now)));
  if (spent_ > (kLinesAtOnce - 1) * kRefill) return false;
  spent_ += kRefill;
  return true;
}

void ClusterNews::OnTimer() {
  scope_.RunAfterPeriod(kNewsPeriod, [this] { OnTimer(); });
  const Instant now = environment_.loop.Now();
  for (const BrokerId id : environment_.peers()) {
    Peer& peer = peers_.try_emplace(id, Peer{.since = now}).first->second;
    LookAt(id, peer, now);
  }
  TellMoves(now);
  TellVacant(now);
  TellController(now);
  ForgetRemoved(now);
}

// Leaders and their followers do all the time; two followers have nothing to tell each other.
bool ClusterNews::ShouldSpeak(BrokerId id) const {
  const BrokerId self = environment_.self;
  const BrokerId controller = environment_.controller();
  if (controller == id || controller == self) return true;
  return std::ranges::any_of(known_, [&](const auto& item) {
    const Known& group = item.second;
    return (group.leader == id && std::ranges::contains(group.in_sync, self)) ||
           (group.leader == self && std::ranges::contains(group.in_sync, id));
  });
}

void ClusterNews::LookAt(BrokerId id, Peer& peer, Instant now) {
  const bool heard =
      environment_.heard(id) || (peer.heard && environment_.connected(id) && !ShouldSpeak(id));
  if (heard != peer.heard) {
    peer.heard = heard;
    peer.since = now;
    ++peer.changes;
  }
  if (!peer.told && heard) {
    peer.told = true;
    peer.changes = 0;
  }
  TellHeard(id, peer, now);
  TellBehind(id, peer, now);
}

void ClusterNews::TellHeard(BrokerId id, Peer& peer, Instant now) {
  const bool never = !peer.told;
  if (now - peer.since < (never ? kFirstWord : kSettled)) return;
  if (peer.told == peer.heard && peer.changes < 2) return;
  if (!peer.lines.Take(now)) return;
  const int losses = peer.changes / 2;
  const std::string meanwhile =
      losses == 0
          ? ""
          : fmt::format("; contact was lost {} since the last report", Plural(losses, "time"));
  if (never) {
    environment_.log.Warn(
        "no heartbeat from broker {} yet; check that it is running and that its inter-broker port "
        "is reachable",
        id.value);
  } else if (peer.heard) {
    environment_.log.Info("broker {} is back{}", id.value, meanwhile);
  } else {
    environment_.log.Warn("broker {} is unreachable: its heartbeats have stopped{}", id.value,
                          meanwhile);
    OnLost(id);
  }
  peer.told = peer.heard;
  peer.changes = 0;
}

// A lost broker cannot say any more that it leads nothing, so that is noted here.
void ClusterNews::OnLost(BrokerId id) {
  for (auto& [group, known] : known_) {
    if (known.leader != id) continue;
    known.leader = kNoBroker;
    OnLeader(group, id, kNoBroker);
  }
}

void ClusterNews::TellBehind(BrokerId id, Peer& peer, Instant now) {
  if (peer.behind.size() == peer.behind_told || now - peer.behind_since < kSummedUp) return;
  // A replica that was taken away, or a topic, is not behind.
  std::erase_if(peer.behind, [&](GroupId group) { return !environment_.placed(group, id); });
  const std::size_t count = peer.behind.size();
  if (count == peer.behind_told || !peer.behind_lines.Take(now)) return;
  if (count == 0) {
    environment_.log.Info("broker {} caught up: it is in sync in all its partitions again",
                          id.value);
  } else if (count < peer.behind_told) {
    environment_.log.Info("broker {} is catching up: it is still out of sync in {} {}", id.value,
                          count, PartitionsInWords(count));
  } else {
    environment_.log.Warn("broker {} fell behind: it is out of sync in {} {}", id.value, count,
                          PartitionsInWords(count));
  }
  peer.behind_told = count;
}

void ClusterNews::OnLeaderState(const raft::LeaderState& state) {
  Known now{state.leader, state.isr};
  const auto [known, is_new] = known_.try_emplace(state.group, now);
  if (is_new) return;
  const Known before = std::exchange(known->second, std::move(now));
  if (state.leader != kNoBroker) OnInSync(state.group, before, known->second);
  if (state.leader != before.leader) OnLeader(state.group, before.leader, state.leader);
}

void ClusterNews::OnInSync(GroupId group, const Known& before, const Known& now) {
  for (auto& [id, peer] : peers_) {
    const bool is = std::ranges::contains(now.in_sync, id);
    if (is == std::ranges::contains(before.in_sync, id)) continue;
    const bool changed = is ? peer.behind.erase(group) > 0 : peer.behind.insert(group).second;
    if (changed) peer.behind_since = environment_.loop.Now();
  }
}

void ClusterNews::OnLeader(GroupId group, BrokerId before, BrokerId now) {
  const Instant at = environment_.loop.Now();
  if (now == kNoBroker) {
    vacant_.try_emplace(group, Vacancy{before, at});
    return;
  }
  const auto vacancy = vacant_.extract(group);
  const BrokerId former = vacancy.empty() ? before : vacancy.mapped().former;
  if (former == now || former == kNoBroker) return;
  if (moves_.empty()) first_move_ = at;
  last_move_ = at;
  ++moves_[{former, now}];
}

void ClusterNews::ForgetRemoved(Instant now) {
  if (now - forgot_ < kForgetPeriod) return;
  forgot_ = now;
  std::erase_if(known_,
                [&](const auto& item) { return !environment_.placed(item.first, std::nullopt); });
}

void ClusterNews::TellMoves(Instant now) {
  if (moves_.empty()) return;
  if (now - last_move_ < kSummedUp && now - first_move_ < kSummedUpAtLast) return;
  if (!move_lines_.Take(now)) return;
  std::string text;
  std::size_t pairs = 0, others = 0;
  for (const auto& [between, count] : std::exchange(moves_, {})) {
    if (++pairs > kPairsMax) {
      others += count;
      continue;
    }
    fmt::format_to(std::back_inserter(text), "{}{} {} from broker {} to broker {}",
                   text.empty() ? "" : ", ", count, PartitionsInWords(count), between.first.value,
                   between.second.value);
  }
  if (others > 0) fmt::format_to(std::back_inserter(text), ", and {} more", others);
  environment_.log.Info("leadership moved: {}", text);
}

void ClusterNews::TellVacant(Instant now) {
  if (vacant_.empty() && vacant_told_ == 0) return;
  std::erase_if(vacant_, [&](const auto& vacancy) {
    return !environment_.placed(vacancy.first, std::nullopt);
  });
  const auto count = static_cast<std::size_t>(std::ranges::count_if(
      vacant_, [&](const auto& item) { return now - item.second.since >= kWithoutLeader; }));
  const bool over = count == 0;
  if (over == (vacant_told_ == 0) || !vacant_lines_.Take(now)) return;
  vacant_told_ = count;
  if (over) {
    environment_.log.Info("all leaderless partitions have a leader again");
  } else {
    environment_.log.Warn(
        "{} {} had no leader for {} s: no quorum of replicas is reachable; see `kronika cluster "
        "health`",
        count, PartitionsInWords(count), Seconds(kWithoutLeader));
  }
}

void ClusterNews::TellController(Instant now) {
  const BrokerId controller = environment_.controller();
  if (controller == controller_ || controller == kNoBroker || !controller_lines_.Take(now)) return;
  environment_.log.Info("broker {} is the controller", controller.value);
  controller_ = controller;
}

}  // namespace kronika::broker
