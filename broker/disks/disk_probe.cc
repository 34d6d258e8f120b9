// See disk_probe.h.
#include "broker/disks/disk_probe.h"

namespace kronika::broker {
namespace {

constexpr const char* kProbeFile = "disk-probe";
constexpr Duration kProbePause = std::chrono::seconds(5);

}  // namespace

void DiskProbe::Start() {
  if (std::exchange(is_busy_, true)) return;
  files_.Create(kProbeFile, {}, scope_.Guard([this](Result<std::unique_ptr<File>> created) {
    if (created || created.error().code != ErrorCode::kAlreadyExists)
      return Write(std::move(created));
    files_.Open(kProbeFile, {}, scope_.Guard(std::bind_front(&DiskProbe::Write, this)));
  }));
}

void DiskProbe::Write(Result<std::unique_ptr<File>> opened) {
  if (!opened) return End(std::unexpected(std::move(opened).error()));
  file_ = std::move(*opened);
  file_->Write(0, {Slice::CopyOf("Kronika writes this file to test the disk after an error.\n")},
               Durability::kSynced, scope_.Guard(std::bind_front(&DiskProbe::End, this)));
}

void DiskProbe::End(const Status& outcome) {
  file_.reset();
  if (!outcome && outcome.error().code == ErrorCode::kIo) on_failed_(outcome.error());
  scope_.RunAfter(kProbePause, [this] { is_busy_ = false; });
}

}  // namespace kronika::broker
