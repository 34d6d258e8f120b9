// See claim.h.
#include "broker/bucket/claim.h"

#include <algorithm>
#include <utility>

#include "broker/bucket/marks.h"

namespace kronika::broker {

std::map<Uuid, std::size_t> OriginsOf(const metadata::Image& image) {
  std::map<Uuid, std::size_t> out;
  image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    for (const metadata::TopicFolder& origin : topic->origins) ++out[origin.cluster];
  });
  image.released.ForEach([&](const metadata::TopicFolder& folder, Index) {
    if (folder.cluster != image.cluster) ++out[folder.cluster];
  });
  return out;
}

void BucketClaim::Run(Reach reach, Commit commit, Done<void> done) {
  if (done_) return done(Fail(ErrorCode::kBusy, "another claim is under way"));
  commit_ = std::move(commit);
  done_ = std::move(done);
  const metadata::ImagePtr image = environment_.image();
  clusters_ = {image->cluster};
  if (reach == Reach::kWithOrigins) {
    for (const auto& [cluster, folders] : OriginsOf(*image)) clusters_.push_back(cluster);
  }
  mark_ = {NewestMark(image->ownership).claim + 1, kSettledSequence, environment_.rng.Next()};
  List(0);
}

void BucketClaim::List(std::size_t place) {
  if (place == clusters_.size()) {
    return commit_({mark_, {clusters_.begin() + 1, clusters_.end()}},
                   lifetime_.Guard(
                       [this](const Status& committed) { committed ? Write(0) : End(committed); }));
  }
  ListMarks(*environment_.store, clusters_[place],
            lifetime_.Guard([this, place](const Result<Marks>& listed) {
              if (!listed)
                return End(Fail(ErrorCode::kUnavailable,
                                "nothing was claimed: " + listed.error().Describe()));
              if (!listed->empty()) mark_.claim = std::max(mark_.claim, listed->back().claim + 1);
              List(place + 1);
            }));
}

void BucketClaim::Write(std::size_t place) {
  if (place == clusters_.size()) return End({});
  PutMark(*environment_.store, clusters_[place], mark_,
          lifetime_.Guard([this, place](const Status& put) {
            if (put) return Write(place + 1);
            End(Fail(ErrorCode::kUnavailable,
                     "the claim's mark was not written, and uploads may wait until the command is "
                     "run again: " +
                         put.error().Describe()));
          }));
}

void BucketClaim::End(Status outcome) {
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace kronika::broker
