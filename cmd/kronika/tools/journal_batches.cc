// See journal_batches.h.
#include "cmd/kronika/tools/journal_batches.h"

#include <algorithm>
#include <new>
#include <optional>

#include "base/disk/read_file.h"
#include "base/runtime/asio_loop.h"
#include "broker/disks/placement_record.h"
#include "broker/model/store_keys.h"
#include "broker/shard/journal_set.h"
#include "cmd/daemon/disks/dir_access.h"
#include "cmd/daemon/journal_directory.h"
#include "metadata/store/codec.h"
#include "metadata/store/state_machine.h"
#include "wal/journal/journal_files.h"
#include "wal/log/segment/manifest.h"
#include "wal/log/segment/names.h"
#include "wal/rocks_kv.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

Result<Slice> ReadJournalFile(const fs::path& path) {
  KRONIKA_ASSIGN(const auto content, ReadFileBytes(path, {.bytes_max = std::size_t{4} << 30,
                                                          .regular_file_only = true}));
  try {
    return Slice::CopyOf(content);
  } catch (const std::bad_alloc&) {
    return Fail(ErrorCode::kIo, "the journal does not fit into the memory of this process", path);
  }
}

bool IsData(const wal::JournalEntry& entry) {
  return entry.type == std::to_underlying(raft::EntryType::kData);
}

// Before the first checkpoint the journal has the metadata from its founding on.
Result<metadata::ImagePtr> ReadStoredImage(Kv& store) {
  KRONIKA_ASSIGN(const auto stored, metadata::StateMachine::Load(store));
  return stored ? stored->image : std::make_shared<const metadata::Image>();
}

// Retention may have removed the segments that entries up to this one refer to.
Index ReadCheckpointedIndex(Kv& store, GroupId group) {
  const auto stored = store.Get(broker::PartitionKey(group));
  if (!stored || !*stored) return {};
  const auto manifest = wal::DecodeManifest(AsBytes(**stored));
  return manifest ? manifest->applied : Index{};
}

std::optional<GroupId> GroupOfFolder(const metadata::Image& image, const std::string& name) {
  const Uuid* topic = image.folders.Find(name.substr(0, name.rfind('-')));
  std::optional<GroupId> out;
  if (topic == nullptr) return out;
  image.groups.ForEach([&](GroupId group, const metadata::GroupPlace& place) {
    if (place.topic != *topic) return;
    const auto found = image.FindGroup(group);
    if (found &&
        wal::PartitionDirectory(found.topic->FolderPrefix(), found.partition->number) == name)
      out = group;
  });
  return out;
}

fs::path FolderOfJournal(const fs::path& data, const broker::JournalSet& set,
                         broker::ShardId shard) {
  wal::JournalOptions whole;
  whole.folder = ResolveJournalFolder(data / "journal");
  return set.OptionsOf(shard, std::move(whole)).folder;
}

Result<std::vector<wal::NamedJournalFile>> ReadJournalOfShard(const fs::path& data,
                                                              const broker::JournalSet& set,
                                                              broker::ShardId shard) {
  const fs::path folder = FolderOfJournal(data, set, shard);
  KRONIKA_ASSIGN(auto files, ReadJournalFiles(folder));
  if (files.empty()) return Fail(ErrorCode::kNotFound, "no journal files here", folder.string());
  return files;
}

}  // namespace

Result<std::vector<wal::NamedJournalFile>> ReadJournalFiles(const fs::path& folder) {
  std::error_code error;
  std::vector<wal::NamedJournalFile> out;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (!at->is_regular_file(error) || at->path().filename() == wal::kJournalOwnerFile) continue;
    KRONIKA_ASSIGN(auto content, ReadJournalFile(at->path()));
    out.push_back({.name = at->path().filename().string(), .content = std::move(content)});
  }
  if (error) return Fail(ErrorCode::kNotFound, error.message(), folder.string());
  std::ranges::sort(out, {}, &wal::NamedJournalFile::name);
  return out;
}

Result<fs::path> LocatePartitionFolder(const fs::path& data, const std::string& name) {
  const fs::path in_first = data / "topics" / name;
  KRONIKA_ASSIGN(const auto known, ReadDirRegister(data));
  if (!known || known->dirs.empty()) return in_first;
  AsioLoop loop;
  KRONIKA_ASSIGN(const auto store,
                 RocksKv::Open({.path = data / "store", .read_only = true}, loop));
  KRONIKA_ASSIGN(const auto placements, broker::LoadPlacements(*store));
  const auto placed = placements.find(name);
  if (placed == placements.end() || !known->dirs.contains(placed->second.dir)) return in_first;
  return fs::path(known->dirs.at(placed->second.dir).path) / "topics" / name;
}

Result<std::vector<fs::path>> JournalFoldersInUse(const fs::path& data) {
  AsioLoop loop;
  KRONIKA_ASSIGN(const auto store,
                 RocksKv::Open({.path = data / "store", .read_only = true}, loop));
  KRONIKA_ASSIGN(const auto set, broker::JournalSet::Load(*store));
  std::vector<fs::path> out;
  out.reserve(set.size());
  for (broker::ShardId shard = 0; shard < set.size(); ++shard)
    out.push_back(FolderOfJournal(data, set, shard));
  return out;
}

Result<JournalBatches> ReadJournalBatches(const fs::path& data, const std::string& name) {
  AsioLoop loop;
  KRONIKA_ASSIGN(const auto store,
                 RocksKv::Open({.path = data / "store", .read_only = true}, loop));
  auto image = ReadStoredImage(*store);
  if (!image) return std::unexpected(std::move(image).error());
  KRONIKA_ASSIGN(const auto set, broker::JournalSet::Load(*store));
  KRONIKA_ASSIGN(auto files, ReadJournalOfShard(data, set, broker::kMainShard));
  for (const wal::JournalEntry& entry : wal::EntriesOf(files, kMetadataGroup)) {
    if (entry.index <= (*image)->applied || !IsData(entry)) continue;
    // An entry that does not apply is void here as everywhere.
    if (const auto records = metadata::DecodeRecords(entry.payload.bytes()))
      image = metadata::Apply(**image, entry.index, *records).value_or(*image);
  }
  const auto group = GroupOfFolder(**image, name);
  if (!group)
    return Fail(ErrorCode::kNotFound, "the broker's metadata has no partition with this directory",
                name);
  const metadata::PartitionRef place = (*image)->FindGroup(*group);
  const broker::ShardId shard = broker::ShardOf(*place.topic, *place.partition, set.shards);
  if (shard != broker::kMainShard) {
    files.clear();  // one journal at a time in memory
    KRONIKA_ASSIGN(files, ReadJournalOfShard(data, set, shard));
  }
  const Index checkpointed = ReadCheckpointedIndex(*store, *group);
  JournalBatches out;
  for (wal::JournalEntry& entry : wal::EntriesOf(files, *group)) {
    if (IsData(entry) && !entry.reference) out.batches.push_back(std::move(entry.payload));
    if (entry.reference && entry.index > checkpointed) out.last_reference = entry.reference;
  }
  return out;
}

}  // namespace kronika::cmd
