// DescribeShareGroupOffsets (key 90), versions 0-1: where share groups begin in each partition.
//
//   v1   the lag (KIP-1226)
//
// The coordinator knows the group's topics, and asks the partitions' leaders. As in Kafka, unknown
// groups, topics and partitions are no error: they have start offset -1, like a partition that the
// group has not read yet. But one that was added to a topic of the group begins at its log start.
#include "metadata/image/truncations.h"
#include "proto/kafka/describe_share_group_offsets.h"

#include <map>
#include <set>

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/coordinator/share/share_calls.h"
#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeShareGroupOffsetsRequest;
using kafka::DescribeShareGroupOffsetsResponse;
using SharedOffsets = DescribeShareGroupOffsetsResponse::Group;
// By topic name. Nothing: all that the group has.
using AskedShares = std::optional<std::map<std::string, std::set<std::int32_t>>>;

AskedShares AllSharesOf(const StoredShareGroup* group, const metadata::Image& image) {
  AskedShares out(std::in_place);
  if (!group) return out;
  for (const auto& [id, shared] : group->topics) {
    const auto topic = image.FindTopic(id);
    if (!topic) continue;
    auto& numbers = (*out)[topic->name];
    for (std::int32_t number = 0; number < shared.partition_count; ++number) numbers.insert(number);
  }
  return out;
}

void AskShareLeaders(const Services& services, const ShareMap& shares, ShareQuestion question,
                     const AskedShares& asked,
                     std::move_only_function<void(const SharedOffsets&)> done) {
  const auto image = services.metadata->Image();
  SharedOffsets out{.group_id = question.group};
  std::vector<std::pair<std::size_t, std::size_t>> places;  // of each target in `out`
  for (const auto& [name, numbers] : *asked) {
    const auto topic = image->FindTopic(name);
    auto& part = out.topics.emplace_back();
    part.topic_name = name;
    if (topic) part.topic_id = topic->id;
    for (const std::int32_t number : numbers) {
      part.partitions.push_back(
          {.partition_index = number, .start_offset = -1, .leader_epoch = -1});
      if (!topic || !HasPartition(*topic, number)) continue;
      ShareTarget target{{topic->id, number}};
      const Index emptied_at =
          metadata::EmptiedAt(*topic->partitions[static_cast<std::size_t>(number)]);
      if (shares.OpeningOf(question.group, target.partition, emptied_at).from_beginning)
        target.start = 0;
      question.targets.push_back(target);
      places.emplace_back(out.topics.size() - 1, part.partitions.size() - 1);
    }
  }
  auto fill = [out = std::move(out), places = std::move(places),
               done = std::move(done)](const std::vector<ShareProgress>& results) mutable {
    for (std::size_t i = 0; i < results.size(); ++i) {
      auto& to = out.topics[places[i].first].partitions[places[i].second];
      to.start_offset = results[i].start_offset;
      to.leader_epoch = results[i].leader_epoch;
      to.lag = results[i].lag;
      if (const auto& parts = results[i].parts) {
        to.locked = parts->locked;
        to.delayed = parts->delayed;
        to.dead_letters_due = parts->dead_letters_due;
        to.oldest_age_ms = parts->oldest_age_ms;
      }
      if (results[i].error == KafkaError::kNone) continue;
      to.error_code = KafkaError::kLeaderNotAvailable;
      to.error_message = "the partition leader did not respond; retry";
    }
    done(out);
  };
  services.share_calls->Describe(std::move(question), std::move(fill));
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeShareGroupOffsetsRequest> request,
            Reply<DescribeShareGroupOffsetsResponse> reply) {
  DropRepeats(request->groups, [](const auto& group) { return group.group_id; });
  DescribeShareGroupOffsetsResponse response;
  response.groups.resize(request->groups.size());
  const auto gathered = Gather(std::move(reply), std::move(response));
  const bool with_parts = request->include_lag_parts;
  gathered->SendAfter(request->groups.size());
  for (std::size_t i = 0; i < request->groups.size(); ++i) {
    const auto& group = request->groups[i];
    AskedShares asked;
    if (group.topics) {
      asked.emplace();
      for (const auto& [name, numbers] : *group.topics)
        (*asked)[std::string(name)].insert(numbers.begin(), numbers.end());
    }
    auto done = gathered->Expect([i](DescribeShareGroupOffsetsResponse& all,
                                     const SharedOffsets& part) { all.groups[i] = part; });
    auto read = [&services, with_parts, name = std::string(group.group_id),
                 asked = std::move(asked),
                 done](KafkaError error, const GroupMap* map, const Coordinator*) mutable {
      if (error != KafkaError::kNone)
        return done(SharedOffsets{.group_id = name, .error_code = error});
      if (!asked) asked = AllSharesOf(map->shares().Find(name), *services.metadata->Image());
      AskShareLeaders(services, map->shares(), {.group = name, .with_lag_parts = with_parts}, asked,
                      done);
    };
    services.groups->Confirmed(group.group_id, std::move(read));
  }
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeShareGroupOffsets, &broker::Answer)
