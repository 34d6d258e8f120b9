// See small_file.h.
#include "wal/log/segment/small_file.h"

#include <memory>
#include <utility>
#include <vector>

#include "wal/log/segment/in_order.h"

namespace kronika::wal {
namespace {

constexpr std::string_view kUnfinishedName = "unfinished.tmp";

}  // namespace

void CreateSmallFile(Files& files, std::string path, Slice content, Durability durability,
                     Done<void> done) {
  auto created = [content = std::move(content), durability,
                  done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
    if (!file) return done(std::unexpected(std::move(file).error()));
    const std::shared_ptr<File> held = std::move(*file);
    held->Write(0, {content}, durability,
                [held, done = std::move(done)](Status status) mutable { done(std::move(status)); });
  };
  files.Create(std::move(path), {}, std::move(created));
}

void ReadSmallFile(Files& files, const SmallFile& file, Done<Slice> done) {
  files.Open(
      file.path(), {}, [done = std::move(done)](Result<std::unique_ptr<File>> opened) mutable {
        if (!opened) return done(std::unexpected(std::move(opened).error()));
        const std::shared_ptr<File> held = std::move(*opened);
        held->Read(0, held->Size(), [held, done = std::move(done)](Result<Slice> read) mutable {
          done(std::move(read));
        });
      });
}

void ReplaceSmallFile(Files& files, const SmallFile& file, Slice content, Done<void> done) {
  const SmallFile unfinished{file.folder, kUnfinishedName};
  std::vector<Step> steps;
  steps.emplace_back([&files, unfinished](Done<void> next) {
    RemoveFileIfThere(files, unfinished.path(), std::move(next));
  });
  steps.emplace_back([&files, unfinished, content = std::move(content)](Done<void> next) {
    CreateSmallFile(files, unfinished.path(), content, Durability::kSynced, std::move(next));
  });
  steps.emplace_back([&files, unfinished, file](Done<void> next) {
    files.Rename(unfinished.path(), file.path(), std::move(next));
  });
  steps.emplace_back(
      [&files, file](Done<void> next) { files.SyncDir(file.folder, std::move(next)); });
  InOrder::Run(std::move(steps), std::move(done));
}

void RemoveFileIfThere(Files& files, std::string path, Done<void> done) {
  files.Remove(std::move(path), UnlessMissing(std::move(done)));
}

Done<void> UnlessMissing(Done<void> done) {
  return [done = std::move(done)](Status status) mutable {
    if (!status && status.error().code == ErrorCode::kNotFound) return done({});
    done(std::move(status));
  };
}

void TruncateAndSync(const std::shared_ptr<File>& file, std::uint64_t size, Done<void> done) {
  file->Truncate(size, [file, done = std::move(done)](Status cut) mutable {
    if (!cut) return done(std::move(cut));
    file->Sync([file, done = std::move(done)](Status synced) mutable { done(std::move(synced)); });
  });
}

}  // namespace kronika::wal
