// See recent_commits.h.
#include "services/backup/bucket/recent_commits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "services/backup/parallel.h"
#include "wal/remote/trailer.h"

namespace kronika::backup {
namespace {

constexpr double kRecentBytesMax = 256 << 20;

// Passes on only an interrupt: the first search of the log has given the warnings.
class WithoutWarnings final : public Watcher {
 public:
  explicit WithoutWarnings(Watcher& watcher) : watcher_(watcher) {}
  void Begin(Stage /*stage*/, std::int64_t /*offsets*/) override {}
  Status Passed(std::uint64_t bytes, std::int64_t /*offsets*/) override {
    return watcher_.Passed(bytes, 0);
  }
  void Warn(const std::string& /*text*/) override {}

 private:
  Watcher& watcher_;
};

double EstimateRecentBytes(const RecentUploads& recent) {
  const StoredLog& log = recent.log;
  const auto bytes = static_cast<double>(log.remote->facts->bytes);
  const double share =
      static_cast<double>(log.end - recent.from) / static_cast<double>(log.end - log.start);
  return std::min(bytes, share * bytes + wal::kRemoteChunkBytes);
}

// False: they cannot be read.
bool ReadRecentCommits(const Bucket& bucket, const RecentUploads& recent, Watcher& watcher) {
  UploadQuery query = recent.query;
  query.start = recent.from;
  query.copies = true;
  query.last = recent.last;
  query.losses = {.doubts_commits = true};
  WithoutWarnings silent(watcher);
  const auto found = FindUploadedLog(bucket, query, silent);
  if (!found) return false;
  RemoteLog remote = *recent.log.remote;
  remote.facts->doubts.commits = found->log.remote->facts->doubts.commits;
  recent.log.remote = std::make_shared<RemoteLog>(std::move(remote));
  return true;
}

}  // namespace

Status AddRecentCommits(const Bucket& bucket, const std::vector<RecentUploads>& partitions,
                        Watcher& watcher) {
  std::vector<std::size_t> chosen;
  std::vector<std::string> unread;
  double bytes_left = kRecentBytesMax;
  for (const RecentUploads& each : partitions) {
    if (const double bytes = EstimateRecentBytes(each); bytes <= bytes_left) {
      bytes_left -= bytes;
      chosen.push_back(unread.size());
    }
    unread.push_back(fmt::format("{} from offset {}", each.query.name, each.from));
  }
  KRONIKA_TRY(InParallel(chosen.size(), watcher, [&](SharedWork& work) -> Status {
    while (const auto next = work.Next()) {
      const std::size_t at = chosen[*next];
      if (ReadRecentCommits(bucket, partitions[at], work)) unread[at].clear();
    }
    return {};
  }));
  std::erase(unread, "");
  if (unread.empty()) return {};
  watcher.Warn(fmt::format(
      "these uploads were not searched for doubtful transactions; any that commits there may be "
      "missing in another partition: {}",
      fmt::join(unread, ", ")));
  return {};
}

}  // namespace kronika::backup
