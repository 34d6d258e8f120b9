// See orphaned_topics.h.
#include "services/backup/bucket/orphaned_topics.h"

#include <ranges>
#include <set>
#include <utility>

#include "wal/remote/object_names.h"

namespace kronika::backup {

Result<NumberedSurvey> ReadLastSurvey(const Bucket& bucket, std::span<const ListedSurvey> surveys) {
  for (const ListedSurvey& listed : std::views::reverse(surveys)) {
    auto survey = ReadSurvey(bucket, listed);
    if (survey) return NumberedSurvey{listed.name.number, std::move(*survey)};
    if (!IsOfOneObject(survey.error())) return std::unexpected(survey.error());
  }
  return NumberedSurvey{};
}

Result<OrphanedTopics> FindUnknownTopics(const Bucket& bucket, const Uuid& cluster,
                                         const NumberedSurvey& before,
                                         const std::function<bool(const Uuid&)>& is_known) {
  OrphanedTopics out;
  for (const StoredTopic& topic : before.survey.contents.topics) {
    const Uuid& id = before.survey.topics.at(topic.name).id;
    if (is_known(id)) continue;
    KRONIKA_ASSIGN(const bool has_objects, bucket.HasAny(wal::TopicPrefix(cluster, id)));
    if (has_objects) out.push_back({topic.name, topic.CountOffsets(), before.number});
  }
  return out;
}

Result<OrphanedTopics> FindOrphanedTopics(const Bucket& bucket, const Uuid& cluster,
                                          std::span<const ListedSurvey> surveys,
                                          const StoredSurvey& newest) {
  OrphanedTopics out;
  std::set<Uuid> known;  // to a later survey
  const auto learn = [&](const StoredSurvey& survey) {
    for (const auto& [name, topic] : survey.topics) known.insert(topic.id);
  };
  const auto is_known = [&](const Uuid& id) { return known.contains(id); };
  learn(newest);
  for (std::size_t at = surveys.size(); at-- > 1;) {
    if (surveys[at].name.history == surveys[at - 1].name.history) continue;
    KRONIKA_ASSIGN(const auto after, ReadLastSurvey(bucket, surveys.subspan(at, 1)));
    KRONIKA_ASSIGN(const auto before, ReadLastSurvey(bucket, surveys.first(at)));
    learn(after.survey);
    KRONIKA_ASSIGN(const auto found, FindUnknownTopics(bucket, cluster, before, is_known));
    out.insert(out.end(), found.begin(), found.end());
    learn(before.survey);
  }
  return out;
}

}  // namespace kronika::backup
