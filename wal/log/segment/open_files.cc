// See open_files.h.
#include "wal/log/segment/open_files.h"

#include <utility>

namespace kronika::wal {

OpenFiles::Entry& OpenFiles::Touch(const std::string& path) {
  const auto [entry, fresh] = open_.try_emplace(path);
  if (fresh) entry->second.place = order_.emplace(order_.end(), entry->first);
  order_.splice(order_.end(), order_, entry->second.place);
  return entry->second;
}

OpenFiles::Entries::iterator OpenFiles::Erase(Entries::iterator entry) {
  order_.erase(entry->second.place);
  return open_.erase(entry);
}

void OpenFiles::Get(const std::string& path, Done<std::shared_ptr<File>> done) {
  Entry& entry = Touch(path);
  if (entry.file) {
    loop_.Post([file = entry.file, done = std::move(done)]() mutable { done(std::move(file)); });
    return;
  }
  entry.waiting.push_back(std::move(done));
  if (entry.waiting.size() > 1) return;
  files_.Open(path, {}, lifetime_.Guard([this, path](Result<std::unique_ptr<File>> file) {
    Opened(path, std::move(file));
  }));
}

void OpenFiles::Create(const std::string& path, Done<std::shared_ptr<File>> done) {
  auto opened = [this, path, done = std::move(done),
                 owner = lifetime_.watch()](Result<std::unique_ptr<File>> file) mutable {
    if (!file) return done(std::unexpected(std::move(file).error()));
    std::shared_ptr<File> shared = std::move(*file);
    if (!owner.ended()) {
      Touch(path).file = shared;
      Shrink();
    }
    done(std::move(shared));
  };
  files_.Create(path, {}, std::move(opened));
}

void OpenFiles::Opened(const std::string& path, Result<std::unique_ptr<File>> file) {
  auto entry = open_.find(path);
  if (entry == open_.end()) return;
  auto waiting = std::move(entry->second.waiting);
  std::shared_ptr<File> shared;
  if (file) {
    shared = std::move(*file);
    entry->second.file = shared;
  } else {
    Erase(entry);
  }
  for (auto& done : waiting) {
    if (shared) {
      done(shared);
    } else {
      done(std::unexpected(file.error()));
    }
  }
  shared.reset();
  Shrink();
}

void OpenFiles::Forget(const std::string& path) {
  auto entry = open_.find(path);
  if (entry != open_.end() && entry->second.file) Erase(entry);
}

void OpenFiles::ForgetFolder(std::string_view folder) {
  const std::string prefix = std::string(folder) + "/";
  for (auto entry = open_.lower_bound(prefix);
       entry != open_.end() && entry->first.starts_with(prefix);) {
    entry = entry->second.file ? Erase(entry) : std::next(entry);
  }
}

void OpenFiles::CloseIdle(std::string_view folder) {
  const std::string prefix = std::string(folder) + "/";
  for (auto entry = open_.lower_bound(prefix);
       entry != open_.end() && entry->first.starts_with(prefix);) {
    entry = entry->second.file.use_count() == 1 ? Erase(entry) : std::next(entry);
  }
}

// A file that is held counts as used. Passing over a bounded number of them keeps the cost of an
// open constant, and leaves about one idle file open for each kHeldFilesPassed held ones.
void OpenFiles::Shrink() {
  constexpr int kHeldFilesPassed = 16;
  for (int passed = 0; open_.size() > open_max_ && passed < kHeldFilesPassed;) {
    const auto oldest = open_.find(order_.front());
    if (oldest->second.file.use_count() == 1) {
      Erase(oldest);
    } else {
      order_.splice(order_.end(), order_, order_.begin());
      ++passed;
    }
  }
}

}  // namespace kronika::wal
