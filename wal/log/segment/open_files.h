// OpenFiles: descriptors of segments, opened when needed, bounded by one LRU for all partitions of
// a worker.
//
// Used from the worker's loop.
// 1. A file that somebody holds is not closed. Writers hold theirs until it is synced, so that a
//    failed write is never forgotten by closing and opening again.
// 2. A file is open at most once at a time.
// 3. Where so many are held that descriptors run short it is Crowded(): writers then sync at once
//    what they wrote, instead of at the next checkpoint, and let go of it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/disk/files.h"
#include "base/lifetime.h"
#include "base/loop.h"

namespace kronika::wal {

class OpenFiles {
 public:
  // Above `open_max` files are closed that nobody holds; `held_max` is the number of descriptors.
  OpenFiles(Loop& loop, Files& files, std::size_t open_max, std::size_t held_max = SIZE_MAX)
      : loop_(loop),
        files_(files),
        open_max_(std::min(open_max, held_max - (held_max / 4))),
        held_max_(held_max) {}

  // kNotFound and what Files::Open says.
  void Get(const std::string& path, Done<std::shared_ptr<File>> done);
  // A new file; kAlreadyExists.
  void Create(const std::string& path, Done<std::shared_ptr<File>> done);
  // Of a file that is renamed or removed, and that nobody opens just now.
  void Forget(const std::string& path);
  // Of a folder that is renamed or removed: nothing below it is found here any more.
  void ForgetFolder(std::string_view folder);
  // The files of a folder that nobody holds.
  void CloseIdle(std::string_view folder);
  std::size_t open_count() const { return open_.size(); }
  bool Crowded() const { return open_.size() > held_max_; }

 private:
  // Keys of `open_`; the least recently used is first.
  using Order = std::list<std::string_view>;
  struct Entry {
    std::shared_ptr<File> file;  // none: being opened
    std::vector<Done<std::shared_ptr<File>>> waiting;
    Order::iterator place;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  // Adds the entry if it is missing.
  Entry& Touch(const std::string& path);
  Entries::iterator Erase(Entries::iterator entry);
  void Opened(const std::string& path, Result<std::unique_ptr<File>> file);
  void Shrink();

  Loop& loop_;
  Files& files_;
  const std::size_t open_max_;
  const std::size_t held_max_;
  Entries open_;
  Order order_;
  // Callbacks of opens under way outlive this object harmlessly.
  Lifetime lifetime_;
};

}  // namespace kronika::wal
