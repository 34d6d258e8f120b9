// See routed_files.h.
#include "broker/disks/routed_files.h"

#include <algorithm>
#include <utility>

#include "broker/disks/placement_start.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

// A move may replace the file behind its handle between two calls.
class RoutedFile final : public File {
 public:
  RoutedFile(std::shared_ptr<FolderAccess> access, std::shared_ptr<FolderAccess::Handle> handle)
      : access_(std::move(access)), handle_(std::move(handle)) {}

  void Write(std::uint64_t position, Slices slices, Durability durability,
             Done<void> done) override {
    Change(position, std::move(done),
           [position, slices = std::move(slices), durability](File& file, Done<void> next) {
             file.Write(position, slices, durability, std::move(next));
           });
  }
  void Truncate(std::uint64_t size, Done<void> done) override {
    Change(size, std::move(done),
           [size](File& file, Done<void> next) { file.Truncate(size, std::move(next)); });
  }
  void Sync(Done<void> done) override {
    access_->WhenThawed(lifetime_.Guard([this, done = std::move(done)]() mutable {
      handle_->file->Sync(access_->Track<void>(nullptr, lifetime_.Guard(std::move(done))));
    }));
  }
  void Read(std::uint64_t position, std::size_t size, Done<Slice> done) override {
    handle_->file->Read(position, size, Reading(std::move(done)));
  }
  void ReadChecked(std::uint64_t position, std::size_t size, ReadSpeed speed, Check check,
                   Done<Slice> done) override {
    handle_->file->ReadChecked(position, size, speed, std::move(check), Reading(std::move(done)));
  }
  std::uint64_t Size() const override { return handle_->file->Size(); }
  void ExpectReads(bool expected) override { handle_->file->ExpectReads(expected); }

 private:
  template <class Start>
  void Change(std::uint64_t position, Done<void> done, Start start) {
    access_->WhenThawed(lifetime_.Guard(
        [this, position, start = std::move(start), done = std::move(done)]() mutable {
          handle_->was_written = true;
          Thunk note = [access = access_.get(), path = handle_->path, position] {
            access->NoteWritten(*path, position);
          };
          const auto shared = std::make_shared<Start>(std::move(start));
          auto ended = [this, position, shared, done = std::move(done)](Status status) mutable {
            if (!WasRecalled(status)) return done(std::move(status));
            access_->NoteWritten(*handle_->path, position);  // a part may have found room
            Change(position, std::move(done), std::move(*shared));
          };
          (*shared)(*handle_->file,
                    access_->Track<void>(std::move(note), lifetime_.Guard(std::move(ended))));
        }));
  }

  Done<Slice> Reading(Done<Slice> done) const {
    return lifetime_.Guard(
        [token = access_->ReadToken(), done = std::move(done)](Result<Slice> read) mutable {
          token.reset();
          done(std::move(read));
        });
  }

  const std::shared_ptr<FolderAccess> access_;
  const std::shared_ptr<FolderAccess::Handle> handle_;
  Lifetime lifetime_;
};

}  // namespace

void RoutedFiles::Bind(const std::string& folder, GroupId group) {
  folders_[group] = folder;
  // That of a fenced predecessor stays, since it may be moving.
  const auto found = accesses_.find(folder);
  const auto access = found == accesses_.end() ? nullptr : found->second.lock();
  if (access && dirs_[access->dir()] == nullptr) accesses_.erase(found);
}

void RoutedFiles::Unbind(const std::string& folder, GroupId group) {
  folders_.erase(group);
  accesses_.erase(folder);
}

std::optional<DataDirId> RoutedFiles::DirOf(GroupId group) const {
  const auto found = folders_.find(group);
  if (found == folders_.end()) return std::nullopt;
  return placements_->Find(found->second).dir;
}

std::shared_ptr<FolderAccess> RoutedFiles::AccessTo(const std::string& folder) {
  std::weak_ptr<FolderAccess>& known = accesses_[folder];
  if (auto access = known.lock()) return access;
  auto access = std::make_shared<FolderAccess>(folder, placements_->Find(folder).dir);
  known = access;
  return access;
}

std::shared_ptr<FolderAccess> RoutedFiles::AccessOfPath(const std::string& path) {
  const std::string top = path.substr(0, path.find('/'));
  const std::optional<GroupId> beside = wal::GroupOfSideDirectory(top);
  if (!beside) return AccessTo(top);
  const auto found = folders_.find(*beside);
  return AccessTo(found == folders_.end() ? "" : found->second);
}

template <class T, class Start>
void RoutedFiles::Route(const std::string& path, std::vector<std::string> renamed, Done<T> done,
                        Start start) {
  const std::shared_ptr<FolderAccess> access = AccessOfPath(path);
  if (dirs_[access->dir()] == nullptr) {
    return scope_.Post([path, done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotFound, "its data directory is offline", path));
    });
  }
  access->WhenThawed([this, &folder = *access, path, renamed = std::move(renamed),
                      start = std::move(start), done = std::move(done)]() mutable {
    Thunk note = [&folder, renamed] {
      for (const std::string& each : renamed) folder.NoteRenamed(each);
    };
    note();
    auto ended = [this, path = std::move(path), renamed = std::move(renamed), start,
                  done = std::move(done)](Result<T> result) mutable {
      if (!WasRecalled(result)) return done(std::move(result));
      Route(path, std::move(renamed), std::move(done), std::move(start));
    };
    start(*dirs_[folder.dir()], folder, folder.Track<T>(std::move(note), std::move(ended)));
  });
}

void RoutedFiles::OpenOrCreate(bool creates, std::string path, OpenOptions options,
                               Done<std::unique_ptr<File>> done) {
  auto start = [creates, path, options](Files& files, FolderAccess& access,
                                        Done<std::unique_ptr<File>> next) {
    auto wrap = [creates, access = access.shared_from_this(),
                 handle = access.AddHandle(path, options),
                 next = std::move(next)](Result<std::unique_ptr<File>> file) mutable {
      if (creates) access->NoteWritten(*handle->path, 0);
      if (file) handle->file = std::move(*file);
      if (file) *file = std::make_unique<RoutedFile>(access, handle);
      handle.reset();
      next(std::move(file));
    };
    (files.*(creates ? &Files::Create : &Files::Open))(path, options, std::move(wrap));
  };
  Route(path, {}, std::move(done), std::move(start));
}

void RoutedFiles::Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  OpenOrCreate(false, std::move(path), options, std::move(done));
}

void RoutedFiles::Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  OpenOrCreate(true, std::move(path), options, std::move(done));
}

void RoutedFiles::CreateDir(std::string path, Done<void> done) {
  Route(path, {path}, std::move(done), [path](Files& files, FolderAccess&, Done<void> next) {
    files.CreateDir(path, std::move(next));
  });
}

void RoutedFiles::Rename(std::string from, std::string to, Done<void> done) {
  Route(from, {from, to}, std::move(done),
        [from, to](Files& files, FolderAccess&, Done<void> next) {
          files.Rename(from, to, std::move(next));
        });
}

void RoutedFiles::Remove(std::string path, Done<void> done) {
  Route(path, {path}, std::move(done), [path](Files& files, FolderAccess&, Done<void> next) {
    files.Remove(path, std::move(next));
  });
}

// Nobody reads those bytes again, so a copy may keep them.
void RoutedFiles::PunchHole(std::string path, std::uint64_t bytes, Done<void> done) {
  Route(path, {}, std::move(done), [path, bytes](Files& files, FolderAccess&, Done<void> next) {
    files.PunchHole(path, bytes, std::move(next));
  });
}

void RoutedFiles::RemoveAll(std::string path, Done<void> done) {
  Route(path, {path}, std::move(done), [path](Files& files, FolderAccess&, Done<void> next) {
    files.RemoveAll(path, std::move(next));
  });
}

void RoutedFiles::List(std::string path, Done<std::vector<DirEntry>> done) {
  if (path.empty()) return ListRoot(std::move(done));
  Route(path, {}, std::move(done),
        [path](Files& files, FolderAccess&, Done<std::vector<DirEntry>> next) {
          files.List(path, std::move(next));
        });
}

// A folder counts only in the directory in which it is placed.
void RoutedFiles::ListRoot(Done<std::vector<DirEntry>> done) {
  ListFolders(dirs_, scope_.Guard([this, done = std::move(done)](const auto& listings) mutable {
    if (!listings) return done(std::unexpected(listings.error()));
    std::vector<DirEntry> out;
    for (DataDirId dir = 0; dir < listings->size(); ++dir) {
      for (const std::string& name : (*listings)[dir].value_or(std::set<std::string>())) {
        if (placements_->Find(name).dir == dir) out.push_back({name, true});
      }
    }
    std::ranges::sort(out, {}, &DirEntry::name);
    done(std::move(out));
  }));
}

void RoutedFiles::SyncDir(std::string path, Done<void> done) {
  Route(path, {}, std::move(done), [path](Files& files, FolderAccess&, Done<void> next) {
    files.SyncDir(path, std::move(next));
  });
}

void RoutedFiles::SyncParentOf(const std::string& folder, Done<void> done) {
  Route(folder, {}, std::move(done),
        [](Files& files, FolderAccess&, Done<void> next) { files.SyncDir("", std::move(next)); });
}

void RoutedFiles::SpaceFor(const std::string& folder, Done<SpaceInfo> done) {
  Route(folder, {}, std::move(done),
        [](Files& files, FolderAccess&, Done<SpaceInfo> next) { files.Space(std::move(next)); });
}

}  // namespace kronika::broker
