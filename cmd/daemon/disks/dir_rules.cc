// See dir_rules.h.
#include "cmd/daemon/disks/dir_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::cmd {
namespace {

using broker::DataDirId;

// The identity file drops old starts, so a gap in its list proves nothing.
bool IsFromUnknownStart(const metadata::Identity& identity, const DirStamp& stamp) {
  return stamp.boot_epoch > identity.boot_epoch ||
         std::ranges::any_of(identity.lives, [&](const auto& run) {
           return run.boot_epoch == stamp.boot_epoch && run.process_nonce != stamp.process_nonce;
         });
}

bool IsRegisteredPath(const DirOwner& owner, const std::string& path) {
  return owner.known && std::ranges::any_of(owner.known->dirs, [&](const auto& dir) {
           return dir.second.path == path;
         });
}

bool HasNoStampOrData(const DirFinding& found) {
  return found.kind == DirFinding::Kind::kFree || found.kind == DirFinding::Kind::kNoParent;
}

class DirPlanner {
 public:
  DirPlanner(const DirOwner& owner, const std::set<std::string>& skipped,
             const std::vector<DirFinding>& findings)
      : owner_(owner), findings_(findings) {
    if (owner.known) plan_.next = *owner.known;
    plan_.next.skipped = skipped;
  }

  DirPlan Run() && {
    std::vector<const DirFinding*> prepared;
    std::vector<const DirFinding*> refused;
    for (const DirFinding& found : findings_) {
      if (!WhyOffline(found).empty()) {
        refused.push_back(&found);
      } else if (found.stamp.number == 0) {
        prepared.push_back(&found);
      } else {
        PutOnline(found.stamp.number, found.path);
      }
    }
    // A directory that is not registered keeps its number if it is offline only as a duplicate.
    for (const DirFinding* found : refused) {
      if (IsCurrent(*found))
        plan_.next.dirs.try_emplace(found->stamp.number, DirRegister::Entry{found->path});
    }
    for (const DirFinding* found : prepared) {
      const auto& dirs = plan_.next.dirs;
      PutOnline(dirs.empty() ? 1 : dirs.rbegin()->first + 1, found->path);
    }
    std::erase_if(refused, [&](const auto* found) { return PutOffline(*found, found->path); });
    std::erase_if(refused, [&](const auto* found) {
      const auto swapped = moved_to_.find(found->path);
      return swapped != moved_to_.end() && PutOffline(*found, swapped->second);
    });
    AddUnlisted();
    for (const DirFinding* found : refused) AddUnregistered(*found);
    return std::move(plan_);
  }

 private:
  bool IsCurrent(const DirFinding& found) const {
    return found.kind == DirFinding::Kind::kStamped && WhyStampIsRefused(owner_, found).empty();
  }

  std::string WhyOffline(const DirFinding& found) const {
    if (HasNoStampOrData(found)) {
      return fmt::format(
          "its disk is not mounted, or has lost the file '{}'; mount the disk, and the broker "
          "takes it back. For a new, empty disk at this path, run `{}`",
          kDirStampFile, AddDataDirCommand(found.path));
    }
    if (found.kind != DirFinding::Kind::kStamped) return found.problem;
    if (std::string why = WhyStampIsRefused(owner_, found); !why.empty()) return why;
    for (const DirFinding& other : findings_) {
      if (&other == &found || !IsCurrent(other) || other.stamp.number != found.stamp.number)
        continue;
      // Prepared directories have equal stamps, and hold nothing that could be lost.
      if (found.stamp.number == 0) continue;
      return fmt::format(
          "{} holds the same data directory, so one is a copy or a second mount of the other; "
          "unmount or remove the one that the broker did not use last",
          other.path);
    }
    return "";
  }

  void PutOnline(DataDirId number, const std::string& path) {
    DirRegister::Entry& entry = plan_.next.dirs[number];
    if (entry.path.empty()) {
      plan_.notes.push_back(fmt::format("adding data directory {}", path));
    } else if (entry.path != path) {
      plan_.notes.push_back(fmt::format("data directory {} is now at {}", entry.path, path));
      moved_to_[entry.path] = path;
    }
    entry = {path, owner_.identity.boot_epoch};
    placed_[number] = {.path = path};
    plan_.next.skipped.erase(path);
  }

  // As the directory that was last used at `last_path`. False if there is none left.
  bool PutOffline(const DirFinding& found, const std::string& last_path) {
    std::pair<std::uint64_t, DataDirId> newest = {0, 0};
    for (const auto& [number, entry] : plan_.next.dirs) {
      if (entry.path == last_path && !placed_.contains(number))
        newest = std::max(newest, {entry.boot_epoch, number});
    }
    if (newest.second == 0) return false;
    plan_.next.dirs[newest.second].path = found.path;
    placed_[newest.second] = {.path = found.path, .offline_because = WhyOffline(found)};
    return true;
  }

  void AddUnlisted() {
    const auto& dirs = plan_.next.dirs;
    for (DataDirId number = 1; !dirs.empty() && number <= dirs.rbegin()->first; ++number) {
      if (placed_.contains(number)) {
        plan_.specs.push_back(placed_[number]);
        continue;
      }
      // Only a register that was rebuilt from stamps has gaps.
      const std::string path = dirs.contains(number) ? dirs.at(number).path
                                                     : fmt::format("/unknown-data-dir-{}", number);
      const bool is_replaced = std::ranges::count(findings_, path, &DirFinding::path) > 0;
      if (!is_replaced && dirs.contains(number) &&
          dirs.at(number).boot_epoch + 1 >= owner_.identity.boot_epoch) {
        plan_.notes.push_back(fmt::format(
            "data directory {} is no longer listed; any replicas that it still has go offline",
            path));
      }
      plan_.specs.push_back(
          {.path = path,
           .offline_because =
               is_replaced ? "another disk is at its path now; if the earlier disk still works, "
                             "mount it elsewhere, list that path too, and restart the broker"
                           : "it is no longer listed in data_dirs or log.dirs; if its disk still "
                             "works, list it again and restart the broker",
           .is_listed = false});
    }
  }

  void AddUnregistered(const DirFinding& found) {
    // The directory that was here has moved, and this may be the mount point that it has left.
    if (IsRegisteredPath(owner_, found.path)) plan_.next.skipped.insert(found.path);
    if (plan_.next.skipped.contains(found.path) && found.kind != DirFinding::Kind::kStamped)
      return plan_.not_taken.push_back(found.path);
    const std::string why =
        found.kind == DirFinding::Kind::kNoParent
            ? "neither it nor its parent directory exists; mount its disk or correct the path, and "
              "restart the broker"
            : WhyOffline(found);
    plan_.specs.push_back({.path = found.path, .offline_because = why});
  }

  const DirOwner& owner_;
  const std::vector<DirFinding>& findings_;
  DirPlan plan_;
  std::map<DataDirId, broker::DataDirSpec> placed_;
  std::map<std::string, std::string> moved_to_;  // by the earlier path
};

}  // namespace

std::string AddDataDirCommand(const std::string& path) {
  return fmt::format("kronika format --config FILE --add-data-dir {}", path);
}

std::string WhyStampIsRefused(const DirOwner& owner, const DirFinding& found) {
  const DirStamp& stamp = found.stamp;
  const DirStamp own = DirStamp::Prepared(owner.identity);
  const std::string reuse = fmt::format("To discard its contents instead, empty it and run `{}`",
                                        AddDataDirCommand(found.path));
  if (stamp.broker != own.broker)
    return fmt::format("it belongs to broker {}; mount the right disk. {}", stamp.broker, reuse);
  if (stamp.directory != own.directory || stamp.format_nonce != own.format_nonce) {
    return fmt::format(
        "it belongs to an earlier data_dir of this broker, or to another cluster; mount the right "
        "disk. {}",
        reuse);
  }
  if (stamp.number == 0) return "";
  if (IsFromUnknownStart(owner.identity, stamp)) {
    return fmt::format(
        "it is newer than data_dir, or another copy of data_dir has used it; put the current "
        "data_dir back. {}",
        reuse);
  }
  if (!owner.known || !owner.known->dirs.contains(stamp.number) ||
      stamp.boot_epoch >= owner.known->dirs.at(stamp.number).boot_epoch)
    return "";
  return fmt::format(
      "it is a stale copy, from before the broker last used this directory; mount the current "
      "disk. {}",
      reuse);
}

std::set<std::string> SkippedPaths(const DirOwner& owner,
                                   const std::vector<std::string>& from_log_dirs) {
  if (owner.known) return owner.known->skipped;
  // Release 0.1.0 does not record that it has begun a journal. This start has raised the epoch.
  const bool has_run = owner.identity.journal_begun || owner.identity.boot_epoch > 1;
  if (!has_run) return {};
  return {from_log_dirs.begin(), from_log_dirs.end()};
}

bool IsTakenAsNew(const DirOwner& owner, const std::set<std::string>& skipped,
                  const DirFinding& found) {
  return found.kind == DirFinding::Kind::kFree && !skipped.contains(found.path) &&
         !IsRegisteredPath(owner, found.path);
}

DirPlan PlanDataDirs(const DirOwner& owner, const std::set<std::string>& skipped,
                     const std::vector<DirFinding>& findings) {
  return DirPlanner(owner, skipped, findings).Run();
}

}  // namespace kronika::cmd
