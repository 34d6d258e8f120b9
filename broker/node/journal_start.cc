// See journal_start.h.
#include "broker/node/journal_start.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/migration.h"

namespace kronika::broker {
namespace {

// Its folder; empty if `entries` has those of all.
std::string FindMissingJournal(const JournalSet& set, const wal::JournalOptions& whole,
                               const std::vector<DirEntry>& entries) {
  for (ShardId shard = 0; shard < set.size(); ++shard) {
    std::string folder = set.OptionsOf(shard, whole).folder;
    const auto is_it = [&](const DirEntry& each) {
      return whole.folder + "/" + each.name == folder;
    };
    if (folder != whole.folder && std::ranges::none_of(entries, is_it)) return folder;
  }
  return "";
}

}  // namespace

void JournalStart::Run(Done<std::vector<wal::OpenedJournal>> done) {
  done_ = std::move(done);
  const StoredState& stored = environment_.stored;
  const bool has_shards = stored.journal_set().shards > 0;
  if (stored.journal_set() == JournalSet() || !environment_.identity.journal_begun)
    return ChooseSet();
  // Opening a journal would create its folder, into which the missing one might then be moved.
  auto check = [this, has_shards](const Result<std::vector<DirEntry>>& entries) {
    if (!entries) return Fail(entries.error());
    const std::string missing =
        FindMissingJournal(environment_.stored.journal_set(), environment_.journal, *entries);
    if (!missing.empty()) {
      return Fail({ErrorCode::kFenced,
                   metadata::MissingPart(missing + " is missing", environment_.identity.broker),
                   "data directory"});
    }
    has_shards ? environment_.book.NoteShards(Then(&JournalStart::ChooseSet)) : ChooseSet();
  };
  environment_.seams.journal_files.List(environment_.journal.folder, scope_.Guard(check));
}

Done<void> JournalStart::Then(void (JournalStart::*next)()) {
  return scope_.Guard(
      [this, next](const Status& status) { status ? (this->*next)() : Fail(status.error()); });
}

// Release 0.1.0 does not note that it has begun a journal, and its starts have no nonce.
bool JournalStart::IsNewDirectory() const {
  const metadata::Identity& identity = environment_.identity;
  return !identity.journal_begun && environment_.stored.is_empty() &&
         !std::ranges::any_of(identity.lives,
                              [](const raft::Life& run) { return run.process_nonce == 0; });
}

void JournalStart::ChooseSet() {
  const StoredState& stored = environment_.stored;
  const JournalSet& present = stored.journal_set();
  const bool is_new = IsNewDirectory();
  const std::uint32_t wanted = environment_.count.wanted.value_or(
      is_new ? environment_.count.for_new_directory : present.shards);
  if (wanted == present.shards) return OpenAll();
  if (is_new) {
    KvBatch batch;
    JournalSet{.shards = wanted}.Replace(present, batch);
    return environment_.seams.kv.Apply(std::move(batch), Durability::kSynced,
                                       Then(&JournalStart::ReloadSet));
  }
  // Before the migration, the previous release may still have to open these journals.
  if (!stored.image() || stored.image()->replica.empty() || stored.image()->carried_out ||
      stored.image()->image->format_version < metadata::kOldestServedVersion)
    return KeepCount(wanted, fmt::format("it needs a checkpoint of metadata version {} or later; "
                                         "stop it with SIGTERM once it serves clients",
                                         metadata::kOldestServedVersion));
  const RecoveredReplicas& replicas = environment_.stored.replicas();
  const metadata::Image& image = *stored.image()->image;
  if (HasGroupBeyond(replicas.manifests, image) || HasGroupBeyond(replicas.fenced, image))
    return KeepCount(wanted, "it has replicas that are newer than its metadata; restart it later");
  if (stored.hold()) return KeepCount(wanted, "it is quarantined");
  ChangeCount(wanted);
}

void JournalStart::KeepCount(std::uint32_t wanted, std::string_view why) {
  environment_.seams.log.Warn("this broker keeps {} shards instead of the configured {}: {}",
                              environment_.stored.journal_set().shards, wanted, why);
  OpenAll();
}

void JournalStart::ChangeCount(std::uint32_t shards) {
  const BrokerSeams& seams = environment_.seams;
  const StoredState& stored = environment_.stored;
  const JournalSet from = stored.journal_set();
  seams.log.Info("changing from {} to {} shards", from.shards, shards);
  AwaitEnds(from.size());
  std::vector<wal::JournalBase> bases;
  for (ShardId shard = 0; shard < from.size(); ++shard) {
    bases.push_back(stored.JournalBase(shard));
    bases.back().on_end = scope_.Guard(std::bind_front(&JournalStart::OnEnd, this, shard));
  }
  change_ = std::make_unique<CountChange>(CountChange::Environment{
      .seams = {seams.loop, seams.journal_files, seams.log, seams.segment_files, seams.workers},
      .kv = seams.kv,
      .journal = environment_.journal,
      .from = from,
      .shards = shards,
      .bases = std::move(bases),
      .checkpointed = stored.Checkpointed(),
      .image = environment_.stored.owners().image,
      .reserve_bytes = environment_.reserve_bytes});
  change_->Run(scope_.Guard([this, shards](const Result<std::string>& why_not) {
    if (!why_not) return Fail(why_not.error());
    if (!why_not->empty()) return KeepCount(shards, *why_not);
    environment_.book.NoteShards(Then(&JournalStart::ReloadSet));
  }));
}

void JournalStart::ReloadSet() {
  const Status loaded = environment_.stored.LoadJournalSet(environment_.seams.kv);
  loaded ? OpenAll() : Fail(loaded.error());
}

void JournalStart::OpenAll() {
  const JournalSet& set = environment_.stored.journal_set();
  if (const Status made = environment_.shards.Make(set); !made) return Fail(made.error());
  if (set.shards > 0) environment_.seams.log.Info("this broker has {} shards", set.shards);
  AwaitEnds(set.size());
  opened_.resize(set.size());
  unopened_ = set.size();
  for (ShardId id = 0; id < set.size(); ++id) {
    // The shard only carries it back to this loop.
    auto on_end = scope_.Guard(std::bind_front(&JournalStart::OnEnd, this, id));
    auto open = [on_end, base = environment_.stored.JournalBase(id)](
                    Shard& shard, Callback<wal::OpenedJournal> answer) mutable {
      base.on_end = [on_end, &main = shard.main()](std::uint64_t sequence, Callback<void> noted) {
        main.Ask<void>([=](Callback<void> reply) mutable { on_end(sequence, std::move(reply)); },
                       std::move(noted));
      };
      shard.OpenJournal(std::move(base), std::move(answer));
    };
    auto take = [this, id](Result<wal::OpenedJournal> opened) {
      if (!opened) return Fail(opened.error());
      opened_[id] = *std::move(opened);
      // Before anything is sent: from then on a directory without its journals has lost what was
      // promised.
      if (--unopened_ == 0) environment_.book.NoteJournalBegun(Then(&JournalStart::Finish));
    };
    environment_.shards.all()[id].Ask<wal::OpenedJournal>(std::move(open), scope_.Guard(take));
  }
}

void JournalStart::AwaitEnds(std::size_t journals) {
  ends_.assign(journals, 0);
}

void JournalStart::OnEnd(ShardId shard, std::uint64_t sequence, Callback<void> noted) {
  ends_[shard] = sequence;
  waiting_for_ends_.push_back(std::move(noted));
  if (waiting_for_ends_.size() < ends_.size()) return;
  if (KRONIKA_PLANTED("shard-journals-unchecked")) ends_.resize(1);
  auto answer = scope_.Guard([this](const Status& status) {
    for (Callback<void>& each : std::exchange(waiting_for_ends_, {})) each(status);
  });
  const Status checked = environment_.check_ends ? environment_.check_ends(ends_) : Status();
  if (!checked) return answer(checked);
  environment_.book.NoteJournalEnds(ends_, std::move(answer));
}

void JournalStart::Finish() {
  std::exchange(done_, nullptr)(std::move(opened_));
}

void JournalStart::Fail(const Error& error) {
  scope_.End();
  std::exchange(done_, nullptr)(std::unexpected(error));
}

}  // namespace kronika::broker
