#include "wal/journal/journal_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <ranges>

#include "base/check.h"
#include "base/text/parse_number.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kFillChunkBytes = std::size_t{1} << 20;
constexpr std::string_view kSuffix = ".wal";
constexpr std::string_view kFillingPrefix = "fill-";

template <class T>
bool ParseDecimal(std::string_view text, T& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc{} && end == text.data() + text.size() && !text.empty();
}

}  // namespace

std::string JournalFileName(std::uint32_t number, std::uint64_t bytes) {
  return fmt::format("{:08}-{}.wal", number, bytes);
}

std::optional<JournalFileIdentity> ParseJournalFileName(std::string_view name) {
  if (!name.ends_with(kSuffix)) return std::nullopt;
  const std::string_view stem = name.substr(0, name.size() - kSuffix.size());
  const std::size_t dash = stem.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  JournalFileIdentity identity;
  if (!ParseDecimal(stem.substr(0, dash), identity.number)) return std::nullopt;
  if (!ParseDecimal(stem.substr(dash + 1), identity.bytes)) return std::nullopt;
  const bool sane = identity.number != 0 && identity.bytes != 0 &&
                    identity.bytes % kBlockBytes == 0 && identity.bytes < (std::uint64_t{1} << 32);
  if (!sane || JournalFileName(identity.number, identity.bytes) != name) return std::nullopt;
  return identity;
}

bool IsFillingName(std::string_view name) {
  return name.starts_with(kFillingPrefix) && name.ends_with(".tmp");
}

struct JournalFiles::Filling {
  JournalFile result;
  std::string temporary_path;
  std::uint64_t written = 0;
  Slice zeros;
  Done<void> done;
};

JournalFiles::JournalFiles(Loop& loop, Files& files, Log& log, const JournalOptions& options)
    : loop_(loop), files_(files), log_(log), options_(options) {}

void JournalFiles::AddFree(JournalFile file) {
  NumberSeen(file.number);
  free_.push_back(std::move(file));
  UpdateSizes();
}

void JournalFiles::AddLive(JournalFile file) {
  NumberSeen(file.number);
  live_.push_back(std::move(file));
  UpdateSizes();
}

void JournalFiles::NumberSeen(std::uint32_t number) {
  last_number_ = std::max(last_number_, number);
}

void JournalFiles::Fill(std::uint64_t bytes, Done<void> done) {
  KRONIKA_CHECK(!filling_, "one file is filled at a time");
  filling_ = true;
  auto filling = std::make_shared<Filling>();
  filling->result.number = ++last_number_;
  filling->result.bytes = bytes;
  filling->temporary_path = fmt::format("{}/fill-{:08}.tmp", options_.folder, last_number_);
  filling->zeros = Slice::Allocate(std::min<std::uint64_t>(bytes, kFillChunkBytes), kBlockBytes);
  std::memset(filling->zeros.mutable_bytes().data(), 0, filling->zeros.size());
  filling->done = std::move(done);
  const std::string path = filling->temporary_path;
  auto created = [this, filling](Result<std::unique_ptr<File>> file) {
    if (!file) return EndFilling(filling, std::unexpected(file.error()));
    filling->result.file = std::move(*file);
    WriteZeros(filling);
  };
  // A file whose filling fails is removed. Later the journal's writer takes any failure for final.
  static constexpr OpenOptions kOptions{.direct = true, .handles_failed_sync = true};
  // What an earlier attempt left would be in the way.
  files_.Remove(path,
                scope_.Guard([this, path, created = std::move(created)](Status status) mutable {
                  IgnoreError(status, "usually there is nothing to remove");
                  files_.Create(path, kOptions, scope_.Guard(std::move(created)));
                }));
}

void JournalFiles::WriteZeros(std::shared_ptr<Filling> filling) {
  const std::uint64_t left = filling->result.bytes - filling->written;
  if (left == 0) return FinishFilling(std::move(filling));
  const std::uint64_t size = std::min<std::uint64_t>(left, filling->zeros.size());
  Slices slices{filling->zeros.Sub(0, size)};
  filling->result.file->Write(filling->written, std::move(slices), Durability::kBuffered,
                              scope_.Guard([this, filling, size](Status status) {
                                if (!status) return EndFilling(filling, std::move(status));
                                filling->written += size;
                                WriteZeros(filling);
                              }));
}

void JournalFiles::FinishFilling(std::shared_ptr<Filling> filling) {
  auto named = [this, filling](Status status) {
    if (!status) return EndFilling(filling, std::move(status));
    files_.SyncDir(options_.folder, scope_.Guard([this, filling](Status synced) {
      EndFilling(filling, std::move(synced));
    }));
  };
  auto written = [this, filling, named = std::move(named)](Status status) mutable {
    if (!status) return EndFilling(filling, std::move(status));
    const std::string name = JournalFileName(filling->result.number, filling->result.bytes);
    files_.Rename(filling->temporary_path, options_.folder + "/" + name,
                  scope_.Guard(std::move(named)));
  };
  filling->result.file->Sync(scope_.Guard(std::move(written)));
}

void JournalFiles::EndFilling(std::shared_ptr<Filling> filling, Status status) {
  filling_ = false;
  if (status) {
    free_.push_back(std::move(filling->result));
    UpdateSizes();
    if (on_new_file_) on_new_file_();
  } else {
    filling->result.file.reset();
    files_.Remove(filling->temporary_path, [](Status removed) {
      IgnoreError(removed, "the next open removes what is left under a temporary name");
    });
  }
  filling->done(std::move(status));
}

std::optional<JournalFolderName> ParseJournalFolderName(std::string_view name) {
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto set = ParseWhole<std::uint32_t>(name.substr(0, dash));
  const auto shard = ParseWhole<std::uint32_t>(name.substr(dash + 1));
  if (!set || !shard) return std::nullopt;
  return JournalFolderName{*set, *shard};
}

void JournalFiles::KeepWhole(std::move_only_function<void()> on_new_file,
                             std::move_only_function<void(std::uint32_t)> on_removed) {
  keep_whole_ = options_.fills_all_files;
  on_new_file_ = std::move(on_new_file);
  on_removed_ = std::move(on_removed);
  Maintain();
}

// Fills what is missing, one file after the other; a full disk is tried again later.
void JournalFiles::WantAdditional(std::size_t count) {
  added_ = std::max(added_, count);
  Maintain();
}

void JournalFiles::Maintain() {
  if (!keep_whole_ || filling_) return;
  RemoveUnwanted();
  if (CountConfigured() >= wanted()) return;
  Fill(options_.file_bytes, [this](Status status) {
    if (status) return Maintain();
    log_.Warn("journal: cannot create a new write-ahead log file: {}; retrying",
              status.error().Describe());
    scope_.RunAfter(options_.fill_retry_delay, [this] { Maintain(); });
  });
}

std::size_t JournalFiles::CountConfigured() const {
  const auto configured = [&](const JournalFile& file) {
    return file.bytes == options_.file_bytes;
  };
  return static_cast<std::size_t>(std::ranges::count_if(free_, configured) +
                                  std::ranges::count_if(live_, configured));
}

bool JournalFiles::Unwanted(const JournalFile& file) const {
  const std::size_t configured = CountConfigured();
  if (file.bytes != options_.file_bytes) return configured >= wanted();
  return configured > wanted();
}

void JournalFiles::RemoveUnwanted() {
  for (auto it = free_.begin(); it != free_.end();) {
    if (free_.size() <= 2 || !Unwanted(*it)) {
      ++it;
      continue;
    }
    const std::string path = options_.folder + "/" + JournalFileName(it->number, it->bytes);
    on_removed_(it->number);
    it = free_.erase(it);
    UpdateSizes();
    files_.Remove(path, scope_.Guard([this](Status status) {
      if (!status) return;
      files_.SyncDir(options_.folder, [](Status synced) {
        IgnoreError(synced, "a removed file that comes back is free again");
      });
    }));
  }
}

std::uint32_t JournalFiles::Advance(std::uint64_t bytes) {
  const auto next =
      std::ranges::find_if(free_, [&](const JournalFile& file) { return file.bytes >= bytes; });
  KRONIKA_CHECK(next != free_.end(), "no free journal file");
  live_.push_back(std::move(*next));
  free_.erase(next);
  UpdateSizes();
  has_current_ = true;
  return live_.back().number;
}

const JournalFile* JournalFiles::Find(std::uint32_t number) const {
  for (const auto* files : {&live_, &free_}) {
    const auto it = std::ranges::find(*files, number, &JournalFile::number);
    if (it != files->end()) return &*it;
  }
  return nullptr;
}

void JournalFiles::RecycleOldest() {
  KRONIKA_CHECK(live_.size() > 1, "the current file is never recycled");
  JournalFile file = std::move(live_.front());
  live_.pop_front();
  file.first_sequence = file.last_sequence = file.used_bytes = file.saved_bytes = 0;
  free_.push_back(std::move(file));
  UpdateSizes();
  ++recycled_;
  Maintain();
}

std::uint64_t JournalFiles::largest_free_bytes() const {
  return free_.empty() ? 0 : std::ranges::max(free_ | std::views::transform(&JournalFile::bytes));
}

std::uint64_t JournalFiles::smallest_free_bytes() const {
  return free_.empty() ? 0 : std::ranges::min(free_ | std::views::transform(&JournalFile::bytes));
}

void JournalFiles::UpdateSizes() {
  ++version_;
  free_bytes_ = total_bytes_ = largest_bytes_ = 0;
  for (const JournalFile& file : free_) free_bytes_ += file.bytes;
  for (const auto* files : {&live_, &free_}) {
    for (const JournalFile& file : *files) {
      total_bytes_ += file.bytes;
      largest_bytes_ = std::max(largest_bytes_, file.bytes);
    }
  }
}

}  // namespace kronika::wal
