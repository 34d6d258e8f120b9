// See backup.h.
#include "services/backup/backup.h"

#include <unistd.h>

#include <filesystem>
#include <utility>

#include "services/backup/first_batches.h"
#include "services/backup/formats/manifest.h"
#include "services/backup/topic_copier.h"

namespace kronika::backup {
namespace {

// The folders that this run made. They go unless they are kept.
class MadeFolders final : public LogStore {
 public:
  explicit MadeFolders(std::string parent) : parent_(std::move(parent)) {}
  MadeFolders(const MadeFolders&) = delete;
  MadeFolders& operator=(const MadeFolders&) = delete;
  ~MadeFolders() override {
    for (const std::string& path : paths_) RemoveFolder(path);
  }

  Result<std::unique_ptr<LogSink>> Create(const std::string& name) override {
    const std::string path = parent_ + "/" + name;
    KRONIKA_TRY(MakeFolder(path, Readers::kOwner));
    paths_.push_back(path);
    return std::make_unique<LogWriter>(path, Readers::kOwner);
  }
  void Remove(const std::string& name) override { RemoveFolder(parent_ + "/" + name); }
  void Keep() { paths_.clear(); }

 private:
  const std::string parent_;
  std::vector<std::string> paths_;
};

// Whether it is there.
Result<bool> CheckEmpty(const std::string& folder) {
  const auto names = ListNames(folder);
  if (!names && names.error().code == ErrorCode::kNotFound) return false;
  if (!names) return std::unexpected(names.error());
  if (names->empty()) return true;
  return Fail(
      ErrorCode::kAlreadyExists,
      "the directory is not empty, and a backup never overwrites files: specify a new directory",
      folder);
}

Status CheckWritable(const std::string& folder, bool is_there) {
  std::filesystem::path path(folder);
  if (!path.has_filename()) path = path.parent_path();
  if (!is_there) path = path.has_parent_path() ? path.parent_path() : ".";
  // Syncing a folder opens it for reading.
  if (::access(path.c_str(), R_OK | W_OK | X_OK) != 0) return SystemFailure(folder);
  return {};
}

}  // namespace

Result<Outcomes> PlanBackup(client::Cluster& cluster, SurveyScope scope, Watcher& watcher) {
  scope.pauses_commits = false;
  KRONIKA_ASSIGN(const auto survey, SurveyCluster(cluster, scope, watcher));
  for (const StoredTopic& topic : survey.contents.topics)
    KRONIKA_TRY(CheckFirstBatches(cluster, topic, watcher));
  return OutcomesOf(survey.contents);
}

Result<Outcomes> TakeBackup(client::Cluster& cluster, const BackupTask& task, Watcher& watcher) {
  KRONIKA_ASSIGN(const auto is_there, CheckEmpty(task.folder));
  KRONIKA_TRY(CheckWritable(task.folder, is_there));
  if (task.dry_run) return PlanBackup(cluster, task.scope, watcher);
  KRONIKA_ASSIGN(auto survey, SurveyCluster(cluster, task.scope, watcher));
  if (!is_there) {
    KRONIKA_TRY(MakeFolder(task.folder, Readers::kOwner));
    KRONIKA_TRY(SyncFolder(task.folder + "/.."));
  }
  MadeFolders made(task.folder);
  KRONIKA_TRY(CopyTopics(cluster, task.scope, survey, made, watcher));
  KRONIKA_TRY(WriteManifest(task.folder, survey.contents));
  made.Keep();
  return OutcomesOf(survey.contents);
}

}  // namespace kronika::backup
