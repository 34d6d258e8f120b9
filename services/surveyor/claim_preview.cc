// See claim_preview.h.
#include "services/surveyor/claim_preview.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/admin/admin.h"
#include "services/backup/bucket/known_surveys.h"
#include "services/backup/bucket/orphaned_topics.h"
#include "services/backup/bucket/survey_names.h"
#include "services/surveyor/image_survey.h"

namespace kronika::surveyor {
namespace {

// A partition whose leader has not answered by the deadline counts whole.
std::int64_t CountNewerOffsets(const backup::StoredTopic& surveyed, const metadata::Topic& own,
                               client::Cluster& cluster, client::Moment deadline) {
  constexpr std::int64_t kLatestTiered = -5;  // KIP-1005
  if (client::Now() >= deadline) return surveyed.CountOffsets();
  const auto last = client::ListKnownOffsets(cluster, own.name, kLatestTiered, deadline).offsets;
  std::int64_t out = 0;
  for (std::int32_t number = 0; const backup::StoredLog& log : surveyed.partitions) {
    const auto found = last.find(number++);
    const std::int64_t shared = std::max(log.start, found == last.end() ? 0 : found->second + 1);
    out += std::max<std::int64_t>(log.end - shared, 0);
  }
  return out;
}

// A recovered cluster may have written surveys already. What it lost shows only in those before.
Result<backup::ListedSurveys> SurveysToCompare(const backup::Bucket& bucket,
                                               const metadata::Image& image) {
  const backup::SurveyName::History own = HistoryOf(image);
  if (image.ownership.marks.empty() || image.ownership.generation == image.generation)
    return backup::KnownSurveys(bucket, image.cluster).Refresh(own);
  KRONIKA_ASSIGN(auto listed, ListSurveys(bucket, image.cluster));
  std::erase_if(listed, [&](const auto& survey) { return survey.name.history == own; });
  return listed;
}

}  // namespace

Result<broker::api::ClaimLosses> DescribeClaimLosses(const backup::Bucket& bucket,
                                                     const metadata::Image& image,
                                                     client::Cluster& cluster) {
  KRONIKA_ASSIGN(const auto listed, SurveysToCompare(bucket, image));
  KRONIKA_ASSIGN(const auto newest, ReadLastSurvey(bucket, listed));
  if (!listed.empty() && newest.number == 0)
    return Fail(ErrorCode::kUnavailable,
                "none of the newest metadata backups in the bucket can be read");
  const auto is_known = [&](const Uuid& id) {
    return image.FindStoredTopic(id) != nullptr ||
           image.released.Find(metadata::TopicFolder{image.cluster, id}) != nullptr;
  };
  KRONIKA_ASSIGN(const auto orphans, FindUnknownTopics(bucket, image.cluster, newest, is_known));
  broker::api::ClaimLosses out;
  for (const backup::OrphanedTopic& topic : orphans)
    out.losses.push_back({"orphaned", topic.name, topic.offsets, topic.survey});
  const client::Moment deadline = cluster.RequestDeadline();
  for (const backup::StoredTopic& topic : newest.survey.contents.topics) {
    const backup::SurveyedTopic& surveyed = newest.survey.topics.at(topic.name);
    if (!surveyed.uploads || !is_known(surveyed.id)) continue;
    const metadata::TopicPtr own = image.FindTopic(surveyed.id);  // null: it is deleted here
    const std::int64_t newer =
        own ? CountNewerOffsets(topic, *own, cluster, deadline) : topic.CountOffsets();
    if (newer > 0) out.losses.push_back({"newer", topic.name, newer, newest.number});
  }
  return out;
}

}  // namespace kronika::surveyor
