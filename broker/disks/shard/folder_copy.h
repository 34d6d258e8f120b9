// FolderCopy: copies the files of a folder to another disk while they are being written, in
// rounds. Each round copies what has changed since the one before. After a round during which
// nothing changed, the copy has the same names and bytes as the folder, and all of it is durable
// but for its own name.
//
// On the shard's loop; one call at a time. No completion runs after its end.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/limits/shared_limit.h"
#include "base/scope.h"
#include "broker/disks/folder_access.h"

namespace kronika::broker {

struct CopyRate {
  std::function<std::int64_t()> bytes_per_second;  // of all copies of the broker together
  SharedPace pace;
};

class FolderCopy {
 public:
  struct Environment {
    Loop& loop;
    Files& source;
    Files& target;
    std::string from;
    std::string to;
    const CopyRate& rate;
    std::function<bool()> is_cancelled;  // a round then ends early, with kShutdown
  };

  explicit FolderCopy(Environment environment) : environment_(std::move(environment)) {}

  // Lists the folder, and yields how many bytes the next round has to copy. `changes` are all that
  // were completed before this call, and since the last one.
  void Plan(const FolderChanges& changes, Done<std::uint64_t> done);
  // The round that was planned. One that is urgent is not throttled.
  void Run(bool is_urgent, Callback<void> done);

  bool has_folder() const { return has_folder_; }
  std::uint64_t copied_bytes() const { return copied_bytes_; }

 private:
  struct Copied {
    std::uint64_t valid = 0;  // so many bytes of the copy are known to be right
    std::uint64_t size = 0;
  };
  struct Job {
    std::string name;
    std::optional<std::uint64_t> size;  // none: the file is gone
  };

  std::uint64_t PlanJobs(const std::vector<DirEntry>& entries);
  void SetValid(Copied& copied, std::uint64_t bytes);
  Done<void> Then(void (FolderCopy::*next)());
  void BeginJob();
  void OpenTarget();
  void CutTarget();
  void CopySome();
  void Read(std::size_t bytes);
  void EndJob();
  void End(Status status);

  const Environment environment_;
  std::map<std::string, Copied> copied_;  // the files of the copy
  std::uint64_t copied_bytes_ = 0;        // the sum of their `valid`
  bool has_folder_ = false;
  bool has_new_names_ = true;
  std::deque<Job> jobs_;
  bool is_urgent_ = false;
  std::unique_ptr<File> from_;  // these three are of the first job
  std::unique_ptr<File> to_;
  std::uint64_t unsynced_bytes_ = 0;
  Callback<void> done_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
