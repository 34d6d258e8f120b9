// FollowTopics as a decision; see mirror_changes.h. CreateTopics and CreatePartitions check and
// place what is missing, and their plans are joined into one batch.
#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/group_ids.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/own_topic_ids.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

Term FloorAboveSource(const TopicToFollow& topic) {
  return {static_cast<std::uint64_t>(std::max(topic.source_epoch, 0)) + kMirrorEpochDistance};
}

std::string WhyNotFollowed(const Image& image, const MirrorLink& link, const TopicToFollow& topic) {
  if (topic.source_topic.IsZero())
    return "the source reports no topic id; it needs Kafka 2.8 or later";
  if (std::ranges::count(kBrokerTopics, topic.name) > 0) return "internal topics are not mirrored";
  if (topic.partitions < 1) return "the source reports no partitions";
  // An unused id shows that the source has created another topic under the name.
  if (std::ranges::binary_search(link.ended_topics, topic.name) &&
      HasUsedTopicId(image, topic.source_topic))
    return "its mirror has ended, so this link does not copy it again";
  const TopicPtr local = image.FindTopic(topic.name);
  if (!local) {
    if (std::ranges::count(topic.configs, kRestoreConfig, &ConfigValue::name) > 0)
      return "the source is still restoring it";
    return FloorAboveSource(topic) > kMirrorFloorMax ? "the source's leader epochs are too high"
                                                     : "";
  }
  if (!IsMirroring(*local))
    return "a topic with this name already exists in this cluster; delete it to copy the source's";
  if (local->mirror->link != link.id) return "another link mirrors a topic with this name";
  if (local->mirror->source_topic != topic.source_topic)
    return "the source has recreated it; fail it over, or delete it here to copy the new one";
  return "";
}

class FollowPlanner {
 public:
  FollowPlanner(const ControllerView& view, const MirrorLink& link,
                std::span<const TopicToFollow> topics)
      : view_(view), link_(link), topics_(topics) {
    view_.caller = TheCluster();
  }

  FollowPlan Plan() && {
    std::vector<TopicRequest> created;
    std::vector<TopicRequest> grown;
    for (const TopicToFollow& topic : topics_) {
      const bool first = positions_.emplace(topic.name, plan_.refusals.size()).second;
      plan_.refusals.push_back(first ? WhyNotFollowed(view_.image, link_, topic)
                                     : "the request names it twice");
      if (!plan_.refusals.back().empty()) continue;
      const TopicPtr local = view_.image.FindTopic(topic.name);
      if (!local) {
        created.push_back(CreationOf(topic));
      } else if (topic.partitions > std::ssize(local->partitions)) {
        grown.push_back({.name = topic.name, .partitions = topic.partitions});
      }
    }
    if (created.empty() && grown.empty()) return std::move(plan_);
    GroupIdAllocator group_ids(view_.image);
    if (!created.empty()) Join(CreateTopics(view_, created), group_ids);
    if (!grown.empty()) Join(CreatePartitions(view_, grown), group_ids);
    return std::move(plan_);
  }

 private:
  // Safety rule M8.
  bool AdoptId(const Uuid& id) {
    return !HasUsedTopicId(view_.image, id) && adopted_.insert(id).second;
  }

  TopicRequest CreationOf(const TopicToFollow& topic) {
    TopicRequest request{.name = topic.name,
                         .id = AdoptId(topic.source_topic) ? topic.source_topic : topic.fresh_id,
                         .partitions = topic.partitions,
                         .replication_factor = link_.replication_factor};
    for (const auto& [name, value] : topic.configs) request.configs.emplace_back(name, value);
    return request;
  }

  // Both plans take their Raft groups from the image's next one, so the groups are chosen again.
  void Join(TopicPlan part, GroupIdAllocator& group_ids) {
    for (const TopicResult& result : part.results) {
      if (result.refusal) plan_.refusals[positions_.at(result.name)] = result.refusal->text;
    }
    for (Record& record : part.records) {
      if (auto* created = std::get_if<TopicCreated>(&record)) {
        const TopicToFollow& source = topics_[positions_.at(created->name)];
        const TopicMirror mirror{.link = link_.id,
                                 .source_topic = source.source_topic,
                                 .epoch_floor = FloorAboveSource(source)};
        group_ids.Assign(source.name, created->partitions);
        if (Add(source.name, {record, MirrorBegun{created->topic, mirror}}))
          group_ids.Reserve(source.name, created->partitions);
      } else if (auto* added = std::get_if<PartitionsAdded>(&record)) {
        const TopicPtr topic = view_.image.FindTopic(added->topic);
        group_ids.Assign(topic->name, added->partitions);
        if (Add(topic->name, {record})) group_ids.Reserve(topic->name, added->partitions);
      }
    }
  }

  // False: the records do not fit, and the topic is refused.
  bool Add(const std::string& name, Records records) {
    const std::size_t bytes = bytes_ + EncodeRecords(records).size();
    if (bytes > view_.entry_bytes_max) {
      plan_.refusals[positions_.at(name)] = "the request is too large for one metadata log entry";
      return false;
    }
    bytes_ = bytes;
    std::ranges::move(records, std::back_inserter(plan_.records));
    return true;
  }

  ControllerView view_;
  const MirrorLink& link_;
  const std::span<const TopicToFollow> topics_;
  std::map<std::string_view, std::size_t> positions_;  // in topics_
  std::set<Uuid> adopted_;
  std::size_t bytes_ = 0;
  FollowPlan plan_;
};

}  // namespace

// A topic that was deleted before metadata version 14 is only in `released`.
bool HasUsedTopicId(const Image& image, const Uuid& id) {
  return OwnTopicIds{image.cluster}.Contains(id) || image.topics.Find(id) ||
         image.spent_topic_ids.Find(id) || image.released.Find(TopicFolder{image.cluster, id});
}

Result<FollowPlan> FollowTopics(const ControllerView& view, const Uuid& link,
                                std::span<const TopicToFollow> topics) {
  const MirrorLink* known = FindMirrorLink(view.image, link);
  if (!known)
    return Fail(ErrorCode::kNotFound, "there is no mirror link with id " + link.ToString());
  if (known->state != LinkState::kActive)
    return Refused("mirror link " + known->name + " is paused or has ended");
  return FollowPlanner(view, *known, topics).Plan();
}

}  // namespace kronika::metadata
