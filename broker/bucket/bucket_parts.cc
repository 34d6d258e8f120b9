// See bucket_parts.h.
#include "broker/bucket/bucket_parts.h"

#include <utility>

#include "broker/partition/replica_tiers.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

void SendOffer(raft::Calls& calls, BrokerId leader, const std::string& offer, Done<void> done) {
  rpc::OfferCatalog::Send(calls, leader, Slice::CopyOf(offer), std::chrono::seconds(5),
                          [done = std::move(done)](const Result<Nothing>& answer) mutable {
                            done(answer ? Status() : std::unexpected(answer.error()));
                          });
}

Result<Nothing> AnswerOffer(const FirstReplicaFrom& first_from, Bytes payload) {
  KRONIKA_ASSIGN(auto offer, CatalogOffer::Decode(payload));
  Replica* replica = FindWalked(first_from, offer.group);
  if (replica == nullptr || replica->tiers() == nullptr)
    return Fail(ErrorCode::kNotLeader,
                "the broker has no replica of this partition with tiered storage");
  KRONIKA_TRY(replica->tiers()->TakeOffer(std::move(offer)));
  return Nothing();
}

}  // namespace

BucketParts::BucketParts(BucketEnvironment given, StorageReports::Environment for_reports,
                         Memory memory)
    : environment(std::move(given)), reports(for_reports, *this) {
  OnImage(*environment.image());
  if (environment.store == nullptr) return;
  owner.emplace(environment);
  sweeper.emplace(environment, *owner);
  claim.emplace(environment);
  tiering.emplace(Tiering::Environment{
      environment.loop, environment.log, environment.rng, *environment.store, *owner,
      environment.gate, memory.cache_bytes, environment.image,
      std::bind_front(SendOffer, std::ref(for_reports.calls)), memory.upload_bytes});
  rpc::OfferCatalog::Serve(
      for_reports.calls,
      [first_from = for_reports.replicas](BrokerId, const Slice& offer, Done<Nothing> answer) {
        answer(AnswerOffer(first_from, offer.bytes()));
      });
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
