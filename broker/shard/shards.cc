// See shards.h.
#include "broker/shard/shards.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted.h"
#include "broker/shard/shard_uplink.h"
#include "wal/journal/room.h"

namespace kronika::broker {
namespace {

// Enough for the chunk that a consumer reads, and for the next one.
constexpr std::size_t kShardDownloadCacheBytesMin = 16 << 20;

// A stalled shard keeps the image from being stored, and only a restart can help.
constexpr Duration kStalledShardPatience = std::chrono::minutes(5);
constexpr Duration kLastImagePatience = std::chrono::seconds(1);
constexpr Duration kBehindPoll = std::chrono::milliseconds(5);

Mailbox::Ends ConnectMainShard(const BrokerSeams& seams) {
  return seams.mailbox_delay ? Mailbox::Connect(seams.loop, seams.loop, seams.mailbox_delay)
                             : Mailbox::ConnectDirectly();
}

}  // namespace

Status Shards::Make(const JournalSet& set) {
  const BrokerSeams& seams = environment_.seams;
  if (set.size() > 1) limits_ = SharedLimits::ForSeveralShards();
  // Never less than a broker without shards has.
  const std::size_t of_journal = wal::UncommittedBytesMax(environment_.config.journal);
  const std::size_t of_all = std::max(of_journal, environment_.config.uncommitted_memory_bytes);
  if (of_all < of_journal * set.size()) limits_.uncommitted_entries.emplace(of_all, set.size());
  Mailbox::Ends ends = ConnectMainShard(seams);
  members_.push_back(
      {ends, std::make_unique<Shard>(seams, ConfigOf(kMainShard, set), ends.second)});
  std::vector<ShardSeams> further;
  for (ShardId shard = 1; shard < set.size(); ++shard) {
    KRONIKA_ASSIGN(const ShardSeams own, seams.add_shard(shard));
    further.push_back(own);
    ends = Mailbox::Connect(seams.loop, own.loop, own.mailbox_delay);
    auto uplink =
        std::make_unique<ShardUplink>(own, seams, *ends.second, environment_.on_disk_failure);
    members_.push_back(
        {ends, std::make_unique<Shard>(std::move(uplink), ConfigOf(shard, set), ends.second)});
  }
  std::vector<Remote<Shard>> remotes;
  remotes.reserve(members_.size());
  for (const Member& member : members_)
    remotes.push_back(RemoteTo(*member.ends.first, *member.shard));
  map_ = ShardMap(set.size(), environment_.image);
  all_ = {map_, std::move(remotes)};
  statuses_.resize(set.size());
  AddNetworkLoops(further);
  return {};
}

void Shards::AddNetworkLoops(const std::vector<ShardSeams>& further) {
  std::vector<NetworkLoops::ShardAddress> addresses;
  for (ShardId id = 0; id < members_.size(); ++id) {
    addresses.push_back({id == kMainShard ? environment_.seams.loop : further[id - 1].loop,
                         std::bind_front(&Shard::services, members_[id].shard.get())});
  }
  for (const ShardSeams& own : further) {
    if (own.network_loop != nullptr) network_.Add(*own.network_loop, own.mailbox_delay, addresses);
  }
}

// Caches and descriptors are divided. The main shard needs little for the internal topics.
ShardConfig Shards::ConfigOf(ShardId shard, const JournalSet& set) const {
  ShardConfig out = environment_.config;
  out.journal = set.OptionsOf(shard, out.journal);
  out.checkpoint_key = set.CheckpointKey(shard);
  out.groups.shard = shard;
  out.groups.shards = set.shards;
  const auto divide = [&](std::size_t& whole) {
    const std::size_t main_part = set.shards == 0 ? whole : whole / 8;
    whole = shard == kMainShard ? main_part : (whole - main_part) / set.shards;
  };
  divide(out.groups.raft.tail_bytes_max);
  divide(out.tail_cache_bytes);
  divide(out.open_files_max);
  divide(out.segment_descriptors);
  // Beside further shards the main one has only internal topics, which are never tiered.
  std::size_t& downloads = out.tiering.cache_bytes;
  downloads = std::max(downloads / std::max<std::size_t>(set.size() - 1, 1),
                       std::min(downloads, kShardDownloadCacheBytesMin));
  out.limits = limits_;
  return out;
}

Sharded<Partitions> Shards::partitions() const {
  return all_.To<Partitions>(std::mem_fn(&Shard::replicas));
}

Remote<ShardStatus> Shards::StatusOf(ShardId shard) {
  return {MailboxOf(shard), [this, shard]() -> ShardStatus& {
            OnHeard(shard);
            return statuses_[shard];
          }};
}

// Through the mailbox, so the store has forgotten the old replica before a successor writes there.
FolderTable::OnRetired Shards::FolderReleaseOf(ShardId shard) {
  if (further() == 0) return nullptr;
  return CallAcross(MailboxOf(shard), [this](const std::string& folder) {
    folders_->Release(folder);
    all_.SendAll([folder](Shard& each) { each.replicas().OnFolderFree(folder); });
  });
}

void Shards::Start() {
  sent_index_ = environment_.image()->applied;
  if (further() > 0) AwaitJournaled();
  Exchange();
}

void Shards::Exchange() {
  environment_.running.RunAfterPeriod(kExchangePeriod, [this] { Exchange(); });
  const MainState state = environment_.state();
  for (ShardId shard = 0; shard < members_.size(); ++shard) {
    Member& member = members_[shard];
    member.silence.OnPeriod();
    if (SilenceOf(shard) > kStalledShardPatience) {
      return environment_.on_disk_failure({ErrorCode::kTimedOut,
                                           "its event loop has been stalled for five minutes",
                                           fmt::format("shard {}", shard)});
    }
    if (member.ends.first->suspended()) continue;
    member.unasked += kExchangePeriod;
    if (statuses_[shard].is_at_rest && member.unasked < kExchangePeriodAtRest) continue;
    member.unasked = {};
    all_[shard].Send([state](Shard& each) {
      each.OnState(state);
      each.SendStatus();
    });
    if (SilenceOf(shard) == Duration::zero()) continue;
    const std::string why = fmt::format("the event loop of shard {} is stalled", shard);
    environment_.seams.log.Warn("{}; requests for its partitions fail until it runs again", why);
    const Error stalled{ErrorCode::kUnavailable, why};
    network_.SetShardSilent(shard, stalled);
    member.ends.first->Suspend(stalled);
  }
}

Duration Shards::SilenceOf(ShardId shard) const {
  return shard == kMainShard ? Duration::zero() : members_[shard].silence.duration();
}

void Shards::OnHeard(ShardId shard) {
  Member& member = members_[shard];
  member.silence.OnHeard();
  if (!member.ends.first->suspended()) return;
  environment_.seams.log.Info("the event loop of shard {} runs again", shard);
  network_.SetShardSilent(shard, std::nullopt);
  member.ends.first->Resume();
}

void Shards::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  if (further() == 0 && !environment_.seams.mailbox_delay)
    return members_.front().shard->OnImage(image, delta);
  all_.SendAll([image, changes = std::make_shared<const metadata::Delta>(delta)](Shard& shard) {
    shard.OnImage(image, *changes);
  });
  network_.view().ForgetDeletedGroups(delta);
  if (!delta.groups.empty()) AwaitJournaled();
  sent_index_ = image->applied;
}

// No questions: those of a silent shard fail.
void Shards::AwaitJournaled() {
  for (ShardId id = 0; id < members_.size(); ++id) {
    members_[id].behind.push_back(sent_index_);
    all_[id].Send([this, id](Shard& shard) {
      shard.AwaitJournaled(
          CallAcross(shard.main(), [this, id] { members_[id].behind.pop_front(); }));
    });
  }
}

bool Shards::AreBehind() const {
  if (KRONIKA_PLANTED("image-stored-early")) return false;
  if (sent_index_ < awaited_index_) return true;
  return std::ranges::any_of(members_, [](const Member& each) { return !each.behind.empty(); });
}

bool Shards::IsSilentAndBehind() const {
  return sent_index_ >= awaited_index_ && std::ranges::any_of(members_, [](const Member& each) {
           return !each.behind.empty() && each.ends.first->suspended();
         });
}

Index Shards::JournaledIndex() const {
  Index out = environment_.image()->applied;
  for (const Member& member : members_) {
    if (!member.behind.empty()) out = std::min(out, member.behind.front());
  }
  return out;
}

void Shards::OnLeaderState(const raft::LeaderState& state) {
  if (further() == 0) return;
  const auto epoch = static_cast<std::int32_t>(state.leader_epoch.value);
  network_.view().SetLeader(state.group, {state.leader, epoch > 0 ? epoch : -1});
  if (state.leader == environment_.config.self) return;
  const ShardId shard = map_.Of(state.group);
  if (shard == kMainShard) return;
  all_[shard].Send([state](Shard& each) { each.groups().leader_states().Learn(state); });
}

void Shards::PublishState() {
  all_.SendToRunning([state = environment_.state()](Shard& shard) { shard.OnState(state); });
  if (network_.size() == 0) return;
  for (const Member& member : members_) member.ends.first->FlushNow();
  network_.PublishImage();
}

// The main shard is the last, since it stores the image only when no other one is behind.
void Shards::TakeLastCheckpoints(Thunk done) {
  if (further() == 0) return TakeLastCheckpoint(kMainShard, std::move(done));
  const auto waiting = std::make_shared<std::pair<std::size_t, Thunk>>(further(), std::move(done));
  for (ShardId shard = 1; shard < members_.size(); ++shard) {
    TakeLastCheckpoint(shard, [this, waiting] {
      if (--waiting->first > 0) return;
      auto last = [this, waiting] { TakeLastCheckpoint(kMainShard, std::move(waiting->second)); };
      AwaitNoneBehind(environment_.running.Now() + kLastImagePatience, std::move(last));
    });
  }
}

void Shards::AwaitNoneBehind(Instant deadline, Thunk done) {
  if (!AreBehind() || environment_.running.Now() > deadline) return done();
  environment_.running.RunAfter(kBehindPoll, [this, deadline, done = std::move(done)]() mutable {
    AwaitNoneBehind(deadline, std::move(done));
  });
}

void Shards::TakeLastCheckpoint(ShardId shard, Thunk done) {
  all_[shard].Ask<void>(
      [](Shard& each, Callback<void> answer) { each.TakeLastCheckpoint(std::move(answer)); },
      [this, done = std::move(done)](const Status& outcome) mutable {
        if (!outcome) {
          environment_.seams.log.Info(
              "stopping without a final checkpoint; the next start replays the journal: {}",
              outcome.error().Describe());
        }
        done();
      });
}

void Shards::Close(Done<void> done) {
  all_.AskAll<void>([](Shard& shard, Callback<void> answer) { shard.Close(std::move(answer)); },
                    [done = std::move(done)](const std::vector<Status>& outcomes) mutable {
                      const auto failed = std::ranges::find_if_not(outcomes, &Status::has_value);
                      done(failed == outcomes.end() ? Status() : *failed);
                    });
}

void Shards::Abandon() {
  network_.Abandon();
  for (const Member& member : members_) {
    member.ends.first->Close();
    member.ends.second->Close();
  }
  wait_lists_.EndAll();
  for (const Member& member : members_) member.shard->Abandon();
}

}  // namespace kronika::broker
