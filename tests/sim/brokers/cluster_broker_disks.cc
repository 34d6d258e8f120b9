// What becomes of a simulated broker's disks when it dies, and how tests replace them; see
// cluster_broker.h.
#include <utility>

#include "metadata/identity/identity_file.h"
#include "tests/sim/brokers/cluster_broker.h"

namespace kronika::sim {
namespace {

std::map<std::string, std::string> CopyFiles(const FakeDisk& disk) {
  std::map<std::string, std::string> out;
  for (const auto& name : disk.Names()) out[name] = disk.ReadAll(name).value_or("");
  return out;
}

}  // namespace

std::vector<FakeDisk*> SimBroker::disks() {
  std::vector<FakeDisk*> out{&disk_};
  while (out.size() <= further_disks_.size())
    out.push_back(&further_disks_.At(static_cast<broker::DataDirId>(out.size())));
  return out;
}

std::vector<std::string> SimBroker::FileNames() {
  std::vector<std::string> out;
  for (const FakeDisk* disk : disks()) std::ranges::move(disk->Names(), std::back_inserter(out));
  return out;
}

std::size_t SimBroker::staged_folders() const {
  std::size_t sum = disk_.CountFolders("-install");
  for (broker::DataDirId dir = 1; dir <= further_disks_.size(); ++dir)
    sum += further_disks_.At(dir).CountFolders("-install");
  return sum;
}

void SimBroker::Kill() {
  for (FakeDisk* disk : disks()) disk->Kill();
  store_.Kill();
  EndLife();
}

void SimBroker::EmptyDisk() {
  EndLife();
  std::destroy_at(&disk_);
  std::construct_at(&disk_, disk_rng_);
  further_disks_.EmptyAll();
  std::destroy_at(&store_);
  std::construct_at(&store_, disk_rng_);
}

SimBroker::Directory SimBroker::CopyDirectory() const {
  Directory out{.files = CopyFiles(disk_), .pairs = store_.pairs()};
  for (broker::DataDirId dir = 1; dir <= further_disks_.size(); ++dir)
    out.further.push_back(CopyFiles(further_disks_.At(dir)));
  return out;
}

void SimBroker::PutDirectory(const Directory& directory) {
  EmptyDisk();
  for (const auto& [name, bytes] : directory.files) disk_.WriteAll(name, bytes);
  for (broker::DataDirId dir = 1; dir <= directory.further.size(); ++dir) {
    for (const auto& [name, bytes] : directory.further[dir - 1])
      further_disks_.At(dir).WriteAll(name, bytes);
  }
  store_.WriteAll(directory.pairs);
}

void SimBroker::Reformat(metadata::Identity identity) {
  EmptyDisk();
  Format(std::move(identity));
}

void SimBroker::LoseDisk(const Uuid& directory) {
  const metadata::FoundingText founding{
      .cluster = plan_.cluster, .voters = plan_.founders, .others = {}};
  Reformat(metadata::JoinerIdentity(founding, id_, directory));
}

void SimBroker::Crash(const CrashOptions& options) {
  for (FakeDisk* disk : disks()) disk->Crash(options);
  store_.Crash();
  EndLife();
}

}  // namespace kronika::sim
