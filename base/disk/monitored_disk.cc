// See monitored_disk.h.
#include "base/disk/monitored_disk.h"

#include "base/disk/disk_monitor.h"
#include "base/disk/forwarding_kv.h"

namespace kronika {
namespace {

using SharedPath = std::shared_ptr<const std::string>;

SharedPath SharePath(std::string path) {
  return std::make_shared<const std::string>(std::move(path));
}

class MonitoredFile final : public File {
 public:
  MonitoredFile(std::unique_ptr<File> file, DiskMonitor& monitor, SharedPath path,
                OpenOptions options, bool is_disposable)
      : file_(std::move(file)),
        monitor_(monitor),
        monitor_life_(monitor.watch()),
        path_(std::move(path)),
        handles_failed_sync_(options.handles_failed_sync),
        waits_for_room_(monitor.options().waits_for_room && !is_disposable) {}

  void Write(std::uint64_t position, Slices slices, Durability durability,
             Done<void> done) override {
    if (monitor_life_.ended()) return;
    MonitoredCall call = durability == Durability::kSynced
                             ? CallOf(DiskCallKind::kSync, "synced write")
                             : CallOf(DiskCallKind::kWrite, "write");
    if (!waits_for_room_) {
      return file_->Write(position, std::move(slices), durability,
                          monitor_.Watch(std::move(call), std::move(done)));
    }
    auto attempt = [this, position, slices = std::move(slices), durability](Done<void> next) {
      file_->Write(position, slices, durability, std::move(next));
    };
    monitor_.Repeat(std::move(call), lifetime_.Guard(std::move(attempt)),
                    WhileOpen(std::move(done)));
  }
  void Read(std::uint64_t position, std::size_t size, Done<Slice> done) override {
    if (monitor_life_.ended()) return;
    file_->Read(position, size,
                monitor_.Watch(CallOf(DiskCallKind::kRead, "read"), std::move(done)));
  }
  void ReadChecked(std::uint64_t position, std::size_t size, ReadSpeed speed, Check check,
                   Done<Slice> done) override {
    if (monitor_life_.ended()) return;
    file_->ReadChecked(position, size, speed, std::move(check),
                       monitor_.Watch(CallOf(DiskCallKind::kRead, "read"), std::move(done)));
  }
  void Sync(Done<void> done) override {
    if (monitor_life_.ended()) return;
    file_->Sync(monitor_.Watch(CallOf(DiskCallKind::kSync, "sync"), std::move(done)));
  }
  void Truncate(std::uint64_t size, Done<void> done) override {
    if (monitor_life_.ended()) return;
    auto attempt = [this, size](Done<void> next) { file_->Truncate(size, std::move(next)); };
    monitor_.Repeat(CallOf(DiskCallKind::kWrite, "truncation"), lifetime_.Guard(attempt),
                    WhileOpen(std::move(done)));
  }
  std::uint64_t Size() const override { return file_->Size(); }
  void ExpectReads(bool expected) override { file_->ExpectReads(expected); }

 private:
  MonitoredCall CallOf(DiskCallKind kind, std::string_view verb) const {
    return {.kind = kind, .verb = verb, .path = path_, .handles_failed_sync = handles_failed_sync_};
  }
  // A call that is abandoned completes without the wrapped file.
  Done<void> WhileOpen(Done<void> done) const { return lifetime_.Guard(std::move(done)); }

  const std::unique_ptr<File> file_;
  DiskMonitor& monitor_;
  const Lifetime::Watch monitor_life_;
  const SharedPath path_;
  const bool handles_failed_sync_;
  const bool waits_for_room_;
  Lifetime lifetime_;
};

class MonitoredFiles final : public Files {
 public:
  MonitoredFiles(Files& files, DiskMonitor& monitor, FilesMonitoring hooks)
      : files_(files), monitor_(monitor), hooks_(std::move(hooks)) {}

  void Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override {
    const SharedPath shared = SharePath(std::move(path));
    Forward({DiskCallKind::kRead, "opening", shared}, &Files::Open,
            Wrapping(shared, options, std::move(done)), options);
  }
  void Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override {
    const SharedPath shared = SharePath(std::move(path));
    Forward({DiskCallKind::kWrite, "creation", shared}, &Files::Create,
            Wrapping(shared, options, std::move(done)), options);
  }
  void CreateDir(std::string path, Done<void> done) override {
    Forward(Change("creation", std::move(path)), &Files::CreateDir, std::move(done));
  }
  void Rename(std::string from, std::string to, Done<void> done) override {
    monitor_.AbandonBelow(from);
    Forward(Change("renaming", std::move(from)), &Files::Rename, std::move(done), std::move(to));
  }
  void Remove(std::string path, Done<void> done) override {
    Forward(Change("removal", std::move(path)), &Files::Remove, std::move(done));
  }
  void PunchHole(std::string path, std::uint64_t bytes, Done<void> done) override {
    Forward(Change("hole punching", std::move(path)), &Files::PunchHole, std::move(done), bytes);
  }
  void RemoveAll(std::string path, Done<void> done) override {
    monitor_.AbandonBelow(path);
    MonitoredCall call = Change("removal", std::move(path));
    call.may_take_long = true;
    Forward(std::move(call), &Files::RemoveAll, std::move(done));
  }
  void List(std::string path, Done<std::vector<DirEntry>> done) override {
    Forward({DiskCallKind::kRead, "listing", SharePath(std::move(path))}, &Files::List,
            std::move(done));
  }
  void SyncDir(std::string path, Done<void> done) override {
    Forward({DiskCallKind::kSync, "directory sync", SharePath(std::move(path))}, &Files::SyncDir,
            std::move(done));
  }
  void Space(Done<SpaceInfo> done) override {
    files_.Space(lifetime_.Guard([this, done = std::move(done)](Result<SpaceInfo> space) mutable {
      if (space && hooks_.amend) hooks_.amend(*space);
      done(std::move(space));
    }));
  }

 private:
  static MonitoredCall Change(std::string_view verb, std::string path) {
    return {.kind = DiskCallKind::kWrite, .verb = verb, .path = SharePath(std::move(path))};
  }

  // Calls `method` of the wrapped Files with the call's path, `arguments` and a completion.
  template <class T, class Method, class... Arguments>
  void Forward(MonitoredCall call, Method method, Done<T> done, Arguments... arguments) {
    auto attempt = [&files = files_, method, path = call.path, arguments...](Done<T> next) {
      (files.*method)(*path, arguments..., std::move(next));
    };
    monitor_.Repeat(std::move(call), std::move(attempt), std::move(done));
  }

  Done<std::unique_ptr<File>> Wrapping(SharedPath path, OpenOptions options,
                                       Done<std::unique_ptr<File>> done) {
    const bool is_disposable = hooks_.is_disposable && hooks_.is_disposable(*path);
    return [&monitor = monitor_, path = std::move(path), options, is_disposable,
            done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
      if (file)
        *file = std::make_unique<MonitoredFile>(std::move(*file), monitor, path, options,
                                                is_disposable);
      done(std::move(file));
    };
  }

  Files& files_;
  DiskMonitor& monitor_;
  const FilesMonitoring hooks_;
  Lifetime lifetime_;
};

class MonitoredKv final : public ForwardingKv {
 public:
  MonitoredKv(Kv& kv, DiskMonitor& monitor) : ForwardingKv(kv), monitor_(monitor) {}

  void Apply(KvBatch batch, Durability durability, Done<void> done) override {
    const MonitoredCall call{.kind = DiskCallKind::kWrite,
                             .verb = durability == Durability::kSynced ? "synced write" : "write",
                             .path = path_};
    auto written = [&monitor = monitor_, done = std::move(done)](Status status) mutable {
      if (!status) monitor.options().stop(status.error());
      done(std::move(status));
    };
    wrapped().Apply(std::move(batch), durability, monitor_.Watch<void>(call, std::move(written)));
  }

 private:
  DiskMonitor& monitor_;
  const SharedPath path_ = SharePath("");
};

}  // namespace

std::unique_ptr<Files> MonitorFiles(Files& files, DiskMonitor& monitor, FilesMonitoring hooks) {
  return std::make_unique<MonitoredFiles>(files, monitor, std::move(hooks));
}

std::unique_ptr<Kv> MonitorKv(Kv& kv, DiskMonitor& monitor) {
  return std::make_unique<MonitoredKv>(kv, monitor);
}

}  // namespace kronika
