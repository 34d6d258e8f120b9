// See folder_copy.h.
#include "broker/disks/shard/folder_copy.h"

#include <algorithm>
#include <set>

#include "wal/log/segment/small_file.h"

namespace kronika::broker {
namespace {

constexpr std::int64_t kPieceBytesMax = 1 << 20;
// A throttled piece takes a tenth of a second, so that a new rate or a cancellation counts soon.
constexpr std::int64_t kPiecesPerSecond = 10;
// A larger sync would hold up those of the target's replicas.
constexpr std::uint64_t kUnsyncedBytesMax = 16 << 20;

}  // namespace

void FolderCopy::SetValid(Copied& copied, std::uint64_t bytes) {
  copied_bytes_ += bytes;
  copied_bytes_ -= std::exchange(copied.valid, bytes);
}

void FolderCopy::Plan(const FolderChanges& changes, Done<std::uint64_t> done) {
  for (const auto& [name, position] : changes) {
    const auto found = copied_.find(name);
    if (found != copied_.end()) SetValid(found->second, std::min(found->second.valid, position));
  }
  auto listed = [this, done = std::move(done)](Result<std::vector<DirEntry>> entries) mutable {
    if (!entries && entries.error().code != ErrorCode::kNotFound)
      return done(std::unexpected(std::move(entries).error()));
    has_folder_ = has_folder_ || entries.has_value();
    done(PlanJobs(std::move(entries).value_or(std::vector<DirEntry>())));
  };
  environment_.source.List(environment_.from, scope_.Guard(std::move(listed)));
}

std::uint64_t FolderCopy::PlanJobs(const std::vector<DirEntry>& entries) {
  jobs_.clear();
  for (const auto& [name, copied] : copied_) {
    if (!std::ranges::binary_search(entries, name, {}, &DirEntry::name))
      jobs_.push_back({name, std::nullopt});
  }
  std::uint64_t bytes = 0;
  for (const DirEntry& entry : entries) {
    if (entry.is_directory) continue;
    const auto found = copied_.find(entry.name);
    if (found != copied_.end()) {
      Copied& copied = found->second;
      SetValid(copied, std::min(copied.valid, entry.size));
      if (copied.valid == entry.size && copied.size == entry.size) continue;
    }
    bytes += entry.size - (found == copied_.end() ? 0 : found->second.valid);
    jobs_.push_back({entry.name, entry.size});
  }
  return bytes;
}

void FolderCopy::Run(bool is_urgent, Callback<void> done) {
  is_urgent_ = is_urgent;
  done_ = std::move(done);
  if (!has_folder_) return End({});
  environment_.target.CreateDir(environment_.to, Then(&FolderCopy::BeginJob));
}

Done<void> FolderCopy::Then(void (FolderCopy::*next)()) {
  return scope_.Guard([this, next](Status status) {
    if (environment_.is_cancelled()) status = Fail(ErrorCode::kShutdown, "it was cancelled");
    status ? (this->*next)() : End(std::move(status));
  });
}

void FolderCopy::BeginJob() {
  if (jobs_.empty() && std::exchange(has_new_names_, false))
    return environment_.target.SyncDir(environment_.to, Then(&FolderCopy::BeginJob));
  if (jobs_.empty()) return End({});
  const Job& job = jobs_.front();
  if (!job.size) {
    SetValid(copied_.at(job.name), 0);
    copied_.erase(job.name);
    has_new_names_ = true;
    return wal::RemoveFileIfThere(environment_.target, environment_.to + "/" + job.name,
                                  Then(&FolderCopy::EndJob));
  }
  auto opened = [this](Result<std::unique_ptr<File>> file) {
    // It was removed since the listing, which the next round sees.
    if (!file && file.error().code == ErrorCode::kNotFound) return EndJob();
    if (!file) return End(std::unexpected(std::move(file).error()));
    from_ = std::move(*file);
    OpenTarget();
  };
  environment_.source.Open(environment_.from + "/" + job.name, {}, scope_.Guard(opened));
}

void FolderCopy::OpenTarget() {
  const std::string& name = jobs_.front().name;
  const bool is_new = copied_.try_emplace(name).second;
  has_new_names_ = has_new_names_ || is_new;
  auto opened = [this](Result<std::unique_ptr<File>> file) {
    if (!file) return End(std::unexpected(std::move(file).error()));
    to_ = std::move(*file);
    to_->ExpectReads(false);
    CutTarget();
  };
  (environment_.target.*(is_new ? &Files::Create : &Files::Open))(environment_.to + "/" + name, {},
                                                                  scope_.Guard(opened));
}

void FolderCopy::CutTarget() {
  Copied& copied = copied_.at(jobs_.front().name);
  if (std::exchange(copied.size, copied.valid) == copied.valid) return CopySome();
  to_->Truncate(copied.valid, Then(&FolderCopy::CopySome));
}

void FolderCopy::CopySome() {
  const std::uint64_t left = *jobs_.front().size - copied_.at(jobs_.front().name).valid;
  if (left == 0 || unsynced_bytes_ >= kUnsyncedBytesMax) {
    unsynced_bytes_ = 0;
    return to_->Sync(Then(left == 0 ? &FolderCopy::EndJob : &FolderCopy::CopySome));
  }
  const std::int64_t rate = is_urgent_ ? INT64_MAX : environment_.rate.bytes_per_second();
  const auto bytes = std::min<std::uint64_t>(
      left, std::clamp<std::int64_t>(rate / kPiecesPerSecond, 1, kPieceBytesMax));
  const Duration length =
      Duration(std::chrono::seconds(1)) * static_cast<std::int64_t>(bytes) / rate;
  if (length == Duration::zero()) return Read(bytes);
  scope_.RunAfter(environment_.rate.pace.Reserve(scope_.Now(), length),
                  [this, bytes] { Read(bytes); });
}

// The bytes are not checked here. Their sums are copied with them, so later reads do that.
void FolderCopy::Read(std::size_t bytes) {
  Copied& copied = copied_.at(jobs_.front().name);
  auto write = [this, &copied](Result<Slice> read) {
    if (!read && read.error().code == ErrorCode::kIo) read.error().code = ErrorCode::kCorruption;
    if (!read) return End(std::unexpected(std::move(read).error()));
    const std::uint64_t position = copied.valid;
    if (read->empty()) {  // it was cut since the listing
      jobs_.front().size = position;
      return CopySome();
    }
    copied.size = position + read->size();
    SetValid(copied, copied.size);
    unsynced_bytes_ += read->size();
    to_->Write(position, {std::move(*read)}, Durability::kBuffered, Then(&FolderCopy::CopySome));
  };
  from_->ReadChecked(
      copied.valid, bytes, is_urgent_ ? ReadSpeed::kFull : ReadSpeed::kDropBehind,
      [](Bytes) { return Status(); }, scope_.Guard(write));
}

void FolderCopy::EndJob() {
  from_.reset();
  to_.reset();
  jobs_.pop_front();
  BeginJob();
}

void FolderCopy::End(Status status) {
  from_.reset();
  to_.reset();
  std::exchange(done_, nullptr)(std::move(status));
}

}  // namespace kronika::broker
