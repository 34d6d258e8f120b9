// See folder_sweeper.h.
#include "broker/bucket/folder_sweeper.h"

#include <utility>

#include "broker/bucket/claim.h"
#include "wal/remote/object_names.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kFoldersPerRound = 1'000;
constexpr std::size_t kSweptAtOnce = 4;

// Another controller may have been faster, and a restore may have adopted more.
bool IsOutdated(const metadata::Image& image, const metadata::Record& record) {
  if (const auto* emptied = std::get_if<metadata::FolderEmptied>(&record))
    return image.released.Find(emptied->folder) == nullptr;
  const Uuid& cluster = std::get<metadata::ClaimEnded>(record).cluster;
  return !image.ownership.claimed.contains(cluster) || OriginsOf(image).contains(cluster);
}

}  // namespace

FolderSweeper::FolderSweeper(const BucketEnvironment& environment, const BucketOwner& owner)
    : environment_(environment), owner_(owner) {
  scope_.Post([this] { Tick(); });
}

void FolderSweeper::Tick() {
  scope_.RunAfter(environment_.interval, [this] { Tick(); });
  const metadata::ImagePtr image = environment_.image();
  if (!image->released.empty()) applied_.emplace_back(scope_.Now(), image->applied);
  const Duration grace = owner_.grace();
  for (; !applied_.empty() && applied_.front().first + grace <= scope_.Now(); applied_.pop_front())
    ripe_ = applied_.front().second;
  if (!jobs_.empty() || !environment_.is_controller() || !owner_.MayDelete(image->cluster)) return;
  PlanRound();
  if (!jobs_.empty()) ListPage();
}

void FolderSweeper::PlanRound() {
  const metadata::ImagePtr image = environment_.image();
  image->released.ForEach([&](const metadata::TopicFolder& folder, Index at) {
    if (at > ripe_ || jobs_.size() == kFoldersPerRound || !owner_.MayDelete(folder.cluster)) return;
    jobs_.push_back({folder.cluster,
                     {wal::TopicPrefix(folder.cluster, folder.topic)},
                     metadata::FolderEmptied{folder}});
  });
  if (image->ownership.claimed.empty()) return;
  const auto origins = OriginsOf(*image);
  for (const auto& [cluster, mark] : image->ownership.claimed) {
    if (origins.contains(cluster) || !owner_.MayDelete(cluster)) continue;
    jobs_.push_back(
        {cluster, {wal::ClusterPrefix(cluster) + "topics/", "", 1}, metadata::ClaimEnded{cluster}});
  }
}

bool FolderSweeper::MayGoOn() const {
  return environment_.is_controller() && owner_.MayDelete(jobs_.front().cluster) &&
         environment_.gate.Check();
}

void FolderSweeper::ListPage() {
  environment_.store->List(jobs_.front().listing, scope_.Guard([this](Result<ObjectPage> page) {
    if (!page) return EndJob();
    Job& job = jobs_.front();
    // An origin's surveys stay while it has topics, which a restore may still want.
    if (job.listing.prefix == wal::ClusterPrefix(job.cluster) + "topics/") {
      job.listing = {wal::ClusterPrefix(job.cluster) + "surveys/"};
      if (page->objects.empty()) return ListPage();
      emptied_.push_back(job.when_empty);
      return EndJob();
    }
    if (page->objects.empty()) {
      if (job.listing.start_after.empty()) emptied_.push_back(job.when_empty);
      return EndJob();
    }
    job.listing.start_after = page->objects.back().key;
    page_ = std::move(*page);
    std::erase_if(page_.objects, [&](const ListedObject& object) {
      return !object.key.starts_with(job.listing.prefix);
    });
    DeleteSome();
  }));
}

void FolderSweeper::DeleteSome() {
  if (!MayGoOn()) page_ = {};
  for (; deleting_ < kSweptAtOnce && !page_.objects.empty(); page_.objects.pop_back()) {
    ++deleting_;
    environment_.store->Delete(page_.objects.back().key,
                               scope_.Guard([this](const Status& deleted) {
                                 --deleting_;
                                 if (deleted) ++deleted_objects_;
                                 if (!deleted && deleted.error().code == ErrorCode::kDenied)
                                   page_ = {};
                                 DeleteSome();
                               }));
  }
  if (deleting_ > 0) return;
  page_.truncated ? ListPage() : EndJob();
}

void FolderSweeper::EndJob() {
  jobs_.pop_front();
  while (!jobs_.empty() && !MayGoOn()) jobs_.pop_front();
  if (!jobs_.empty()) return ListPage();
  if (emptied_.empty()) return;
  auto decide = [records = std::exchange(emptied_, {})](const metadata::Image& image) mutable {
    std::erase_if(records, [&](const auto& record) { return IsOutdated(image, record); });
    return records;
  };
  environment_.commit(std::move(decide), [](const Result<Index>&) {});
}

}  // namespace kronika::broker
