// OffsetFetch (key 9), versions 1-10: the offsets that groups have committed.
//
//   v1      one group, and its topics by name
//   v2      null topics: all that the group has; an error at the top
//   v7      require_stable: UNSTABLE_OFFSET_COMMIT where a transaction has an offset pending
//   v8      many groups
//   v9      a member of the new protocol names itself and its epoch
//   v10     topics by id
//
// A partition without a committed offset has offset -1 and no error; so has one whose offset was
// committed for an earlier topic of that name. A quorum confirms the coordinator first (safety
// rule C1). A coordinator whose image is older than a commit for a topic that it does not know
// answers COORDINATOR_LOAD_IN_PROGRESS: an earlier coordinator knew the topic, and -1 would send
// the consumer back to the beginning. An offset from before a recovery is lowered to the end that
// the log had then (metadata/image/truncations.h).
#include "metadata/image/truncations.h"
#include "proto/kafka/offset_fetch.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <tuple>

#include "broker/coordinator/group/state/displaced_offsets.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;

constexpr std::int16_t kTopErrorFirstVersion = 2;
constexpr std::int16_t kManyGroupsFirstVersion = 8;
constexpr std::int16_t kOffsetFetchTopicIdsFirstVersion = 10;

// What the map has, as far as this broker's image says whose it is.
class Reader {
 public:
  struct Options {
    bool topics_by_id = false;
    bool require_stable = false;
  };
  Reader(const GroupMap& map, const metadata::Image& image, std::string_view group, Options options)
      : map_(map), image_(image), group_(group), options_(options) {}

  // Fills `to` with what was asked for; nothing in `asked` means everything. False: the image is
  // older than a commit, and cannot tell whether its topic still has the name.
  template <class Topics, class Asked>
  bool Fill(const std::optional<std::vector<Asked>>& asked, Topics& to) {
    if (!asked) return FillAll(to);
    for (const auto& wanted : *asked) {
      auto& topic = to.emplace_back();
      auto known = image_.FindTopic(wanted.name);
      if constexpr (requires { wanted.topic_id; }) {
        topic.topic_id = wanted.topic_id;
        if (options_.topics_by_id) known = image_.FindTopic(wanted.topic_id);
      }
      topic.name = known ? std::string_view(known->name) : wanted.name;
      for (const std::int32_t number : wanted.partition_indexes) {
        const auto* stored = Live(known.get(), map_.FindOffset({group_, topic.name, number}));
        if (stored == nullptr && known)
          stored = FindOffsetOfTopic(map_.OffsetsOf(group_), known->name, known->id, number);
        AddPartition(topic, number, known.get(), stored);
        if (options_.topics_by_id && !known)
          topic.partitions.back().error_code = KafkaError::kUnknownTopicId;
      }
    }
    return !behind_;
  }

 private:
  // As in Kafka, a partition whose only offset is pending is not listed.
  template <class Topics>
  bool FillAll(Topics& to) {
    const GroupMap::Offsets& offsets = map_.OffsetsOf(group_);
    for (const auto& [key_name, partitions] : offsets) {
      const std::string_view name = TopicNameOfKey(key_name);
      const auto known = image_.FindTopic(name);
      typename Topics::value_type topic;
      topic.name = name;
      for (const auto& [number, stored] : partitions) {
        const auto* live = Live(known.get(), &stored);
        if (live != nullptr && !IsSuperseded(offsets, key_name, number, stored))
          AddPartition(topic, number, known.get(), live);
      }
      if (topic.partitions.empty()) continue;
      if constexpr (requires { topic.topic_id; }) topic.topic_id = known->id;
      const auto same =
          name == key_name ? to.end() : std::ranges::find(to, name, &Topics::value_type::name);
      if (same == to.end()) {
        to.push_back(std::move(topic));
      } else {
        std::ranges::move(topic.partitions, std::back_inserter(same->partitions));
      }
    }
    return !behind_;
  }

  // `known` is null only if `stored` is.
  template <class Topic>
  void AddPartition(Topic& topic, std::int32_t number, const metadata::Topic* known,
                    const StoredOffset* stored) const {
    auto& out = topic.partitions.emplace_back();
    if (options_.require_stable && map_.pending().Has({group_, topic.name, number})) {
      out.error_code = KafkaError::kUnstableOffsetCommit;
      stored = nullptr;
    }
    out.partition_index = number;
    out.committed_offset = stored ? stored->offset : -1;
    out.committed_leader_epoch = stored ? stored->leader_epoch : -1;
    out.metadata = stored ? stored->metadata : "";
    if (stored == nullptr) return;
    // Its epoch may be one of the lost records, for which the client would reset its position.
    if (const auto lowered =
            metadata::LoweredOffset(*known, number, stored->offset, stored->metadata_index)) {
      out.committed_offset = *lowered;
      out.committed_leader_epoch = -1;
    }
  }

  // Null: never committed, or for another topic of that name, or not to be told.
  const StoredOffset* Live(const metadata::Topic* topic, const StoredOffset* stored) {
    if (!stored) return nullptr;
    if (topic && stored->topic == topic->id) return stored;
    behind_ = behind_ || stored->metadata_index > image_.applied;
    return nullptr;
  }

  const GroupMap& map_;
  const metadata::Image& image_;
  const std::string group_;
  const Options options_;
  bool behind_ = false;
};

// One request; every group's answer fills its part, the last one sends it.
class FetchOffsets : public std::enable_shared_from_this<FetchOffsets> {
 public:
  FetchOffsets(const Services& services, OffsetFetchRequest request,
               Reply<OffsetFetchResponse> reply)
      : services_(services),
        request_(std::move(request)),
        reply_(std::move(reply)),
        waiting_(request_.groups.size()) {}

  void Start() {
    if (reply_.version() < kManyGroupsFirstVersion) {
      return services_.groups->Confirmed(
          request_.group_id,
          [self = shared_from_this()](KafkaError error, const GroupMap* map, const Coordinator*) {
            self->AnswerOne(error, map);
          });
    }
    response_.groups.resize(request_.groups.size());
    if (waiting_ == 0) return reply_(response_);
    for (std::size_t i = 0; i < request_.groups.size(); ++i) {
      services_.groups->Confirmed(
          request_.groups[i].group_id,
          [self = shared_from_this(), i](KafkaError error, const GroupMap* map,
                                         const Coordinator*) { self->SetGroup(i, error, map); });
    }
  }

 private:
  // Into `to`, or why not.
  template <class Topics, class Asked>
  KafkaError Read(const GroupMap& map, std::string_view group,
                  const std::optional<std::vector<Asked>>& asked, Topics& to) const {
    const Reader::Options options{
        .topics_by_id = reply_.version() >= kOffsetFetchTopicIdsFirstVersion,
        .require_stable = request_.require_stable};
    const bool known = Reader(map, *services_.metadata->Image(), group, options).Fill(asked, to);
    if (known) return KafkaError::kNone;
    to.clear();
    return KafkaError::kCoordinatorLoadInProgress;
  }

  void AnswerOne(KafkaError error, const GroupMap* map) {
    if (error == KafkaError::kNone)
      error = Read(*map, request_.group_id, request_.topics, response_.topics);
    if (error != KafkaError::kNone) {
      response_ = MakeErrorResponse(request_, error);
      if (reply_.version() >= kTopErrorFirstVersion) response_.topics.clear();
    }
    reply_(response_);
  }

  void SetGroup(std::size_t i, KafkaError error, const GroupMap* map) {
    const auto& asked = request_.groups[i];
    auto& out = response_.groups[i];
    out.group_id = asked.group_id;
    const auto* consumers = map ? map->FindReconciling(asked.group_id) : nullptr;
    if (consumers) error = CheckConsumerFetch(*consumers, asked.member_id, asked.member_epoch);
    if (error == KafkaError::kNone) error = Read(*map, asked.group_id, asked.topics, out.topics);
    out.error_code = error;
    if (--waiting_ == 0) reply_(response_);
  }

  const Services& services_;
  const OffsetFetchRequest request_;
  Reply<OffsetFetchResponse> reply_;
  OffsetFetchResponse response_;
  std::size_t waiting_;
};

// A topic may stand more than once, with other partitions.
template <class Topics>
void DropRepeatedPartitions(std::optional<Topics>& asked) {
  if (!asked) return;
  std::set<std::tuple<std::string_view, Uuid, std::int32_t>> seen;
  for (auto& topic : *asked) {
    Uuid id;
    if constexpr (requires { topic.topic_id; }) id = topic.topic_id;
    std::erase_if(topic.partition_indexes, [&](std::int32_t number) {
      return !seen.emplace(topic.name, id, number).second;
    });
  }
}

void Answer(const Services& services, const RequestContext&, Allowed<OffsetFetchRequest> request,
            Reply<OffsetFetchResponse> reply) {
  DropRepeats(request->groups, [](const auto& asked) { return asked.group_id; });
  for (auto& group : request->groups) DropRepeatedPartitions(group.topics);
  DropRepeatedPartitions(request->topics);
  std::make_shared<FetchOffsets>(services, std::move(*request), std::move(reply))->Start();
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(OffsetFetch, &broker::Answer)
