// See bucket_parts.h.
#include "broker/bucket/bucket_parts.h"

#include <utility>

#include "broker/rpc/peer_calls.h"
#include "broker/tiering/catalog_repair.h"

namespace kronika::broker {
namespace {

void RouteOffer(const Sharded<ShardTiering>& shards, BrokerId, const Slice& payload,
                Callback<Nothing> answer) {
  auto offer = CatalogOffer::Decode(payload.bytes());
  if (!offer) return answer(std::unexpected(offer.error()));
  const GroupId group = offer->group;
  shards.Of(group).Ask<Nothing>(
      [offer = *std::move(offer)](ShardTiering& shard, Callback<Nothing> done) mutable {
        const Status taken = shard.TakeOffer(std::move(offer));
        done(taken ? Result<Nothing>() : std::unexpected(taken.error()));
      },
      std::move(answer));
}

}  // namespace

BucketParts::BucketParts(BucketEnvironment given, const StorageReports::Environment& for_reports,
                         std::function<TierSummary()> last_summary)
    : environment(std::move(given)), summary(std::move(last_summary)), reports(for_reports, *this) {
  OnImage(*environment.image());
  if (environment.store == nullptr) return;
  owner.emplace(environment);
  sweeper.emplace(environment, *owner);
  claim.emplace(environment);
  rpc::OfferCatalog::Serve(for_reports.calls, std::bind_front(RouteOffer, for_reports.shards));
}

// The check looks at every topic, so one serves all images of a second.
void BucketParts::OnImage(const metadata::Image& image) {
  if (environment.store || image.ownership.marks.empty() || lack_logged_) return;
  if (!std::exchange(check_scheduled_, true))
    scope_.RunAfter(std::chrono::seconds(1), [this] { WarnIfBucketIsNeeded(); });
}

void BucketParts::WarnIfBucketIsNeeded() {
  check_scheduled_ = false;
  if (!NeedsBucket(*environment.image(), {})) return;
  lack_logged_ = true;
  environment.log.Warn(
      "the cluster uses tiered storage, but storage_url is not set in this broker's node "
      "configuration file, so it cannot upload to or read from the bucket");
}

}  // namespace kronika::broker
