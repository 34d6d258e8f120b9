// Metadata (key 3), versions 0-13: brokers, topics, partitions and who leads them.
//
//   v0      an empty list asks for all topics; from v1 null does, and an empty list for none
//   v0      replicas of brokers that are down are left out, and their partition says error 9
//   v1-v5   a leader without this listener is LEADER_NOT_AVAILABLE, from v6 LISTENER_NOT_FOUND
//   v4      says whether unknown topics are created; older versions mean yes
//   v8-v10  may ask for the operations that are allowed; all here, and the gate clears bits
//   v10     topic ids are told; from v12 topics are asked for by id
//   v13     an error of the whole answer
//
// Unknown topics that are created on demand are answered UNKNOWN_TOPIC_OR_PARTITION; the client
// asks again. If a topic policy forbids their creation, the answer is POLICY_VIOLATION.
//
// An answer waits for the first leader of a new partition. In Kafka that has one from its creation,
// and kafkajs fails to list topics while any partition has none. So its version waits longer.
//
// A large answer is gathered in steps, from the image of its first one, and encoded in the
// background. Each leader is that of its step.
#include "proto/kafka/metadata.h"

#include <algorithm>
#include <memory>
#include <set>

#include "base/lifetime.h"
#include "broker/controller/topic_creator.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"
#include "metadata/configs/topic_policy.h"

namespace kronika::broker {
namespace {

using kafka::MetadataRequest;
using kafka::MetadataResponse;
using Topic = MetadataResponse::Topic;
using AnsweredPartition = MetadataResponse::Partition;

constexpr std::int16_t kNullMeansAll = 1;
constexpr std::int16_t kListenerNotFoundFirst = 6;
constexpr std::int16_t kAskedByIdFirst = 12;
constexpr std::int16_t kVersionOfKafkaJs = 6;

// Topics and partitions together.
constexpr std::size_t kPerStep = 2'000;
// A smaller answer is encoded in a few milliseconds, and does not wait behind background work.
constexpr std::size_t kEncodedOnLoopMax = 20'000;
constexpr Duration kLeaderPoll = std::chrono::milliseconds(10);
// From the creation on. `cluster health` waits a second for its answer.
constexpr Duration kLeaderWait = std::chrono::milliseconds(500);
// An election takes several syncs in a row, and a busy disk may take a second for one.
constexpr Duration kLongLeaderWait = std::chrono::seconds(10);

class MetadataAnswer {
 public:
  MetadataAnswer(const Services& services, RequestContext context, MetadataRequest request,
                 Reply<MetadataResponse> reply)
      : services_(services),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)),
        image_(services.metadata->Image()) {
    response_.cluster_id = image_->cluster.ToString();
    if (request_.include_cluster_authorized_operations) {
      response_.cluster_authorized_operations = kClusterOperations;
    }
    if (!WantsAll()) return;
    auto& topics = request_.topics.emplace();
    topics.reserve(image_->topic_names.size());
    image_->topic_names.ForEach(
        [&](const std::string& name, const Uuid&) { topics.push_back({.name = name}); });
    each_once_ = true;
  }

  bool is_large() const { return items_ >= kPerStep; }

  // The pause until the next step. Nothing: it has answered.
  std::optional<Duration> Step() {
    const TimedWork work(context_.throttle);
    AddBrokers();
    for (const std::size_t end = items_ + kPerStep; items_ < end; ++items_) {
      if (topic_ && response_.topics.back().partitions.size() < topic_->partitions.size()) {
        auto& partitions = response_.topics.back().partitions;
        const metadata::Partition& known = *topic_->partitions[partitions.size()];
        AnsweredPartition partition = MakePartition(*topic_, known);
        if (ExpectsFirstLeader(known.group, partition)) return kLeaderPoll;
        partitions.push_back(std::move(partition));
      } else if (next_ < request_.topics->size()) {
        topic_ = nullptr;
        AddAsked((*request_.topics)[next_++]);
      } else {
        Send();
        return std::nullopt;
      }
    }
    return Duration{};
  }

 private:
  bool WantsAll() const {
    return !request_.topics.has_value() ||
           (context_.version < kNullMeansAll && request_.topics->empty());
  }

  bool ExpectsFirstLeader(GroupId group, const AnsweredPartition& partition) const {
    // An answer that has grown large holds up those of other clients.
    const bool waits_long = context_.version == kVersionOfKafkaJs && !is_large();
    return partition.error_code == KafkaError::kLeaderNotAvailable &&
           services_.is_new_group(group, waits_long ? kLongLeaderWait : kLeaderWait) &&
           2 * partition.offline_replicas.size() < partition.replica_nodes.size() &&
           services_.metadata->Image()->FindGroup(group);
  }

  void Send() {
    std::ranges::sort(response_.brokers, {}, &MetadataResponse::Broker::node_id);
    response_.controller_id = services_.leadership->Controller().value;
    if (items_ <= kEncodedOnLoopMax) return reply_(response_);
    std::move(reply_).SendInBackground(*services_.loop, std::move(response_));
  }

  // At each step, so that every leader that is named is listed.
  void AddBrokers() {
    for (const BrokerId id : image_->RegisteredBrokers()) {
      const metadata::Listener* listener = FindListener(*image_, id, context_.listener);
      if (listener == nullptr || !IsLive(services_, id) || !listed_.insert(id).second) continue;
      auto& broker = response_.brokers.emplace_back();
      broker.node_id = id.value;
      SetAddress(broker, *image_->FindBroker(id), *listener);
    }
  }

  void AddAsked(const MetadataRequest::Topic& asked) {
    if (!each_once_ && !seen_.emplace(asked.name, asked.topic_id).second) return;
    // Beside an id, Java's client sends an empty name and others send null.
    const bool by_id = !asked.name || (asked.name->empty() && asked.topic_id != Uuid{});
    if (by_id && context_.version < kAskedByIdFirst) {
      return AddError({}, asked.topic_id, KafkaError::kInvalidRequest);
    }
    const auto topic = by_id ? image_->FindTopic(asked.topic_id) : image_->FindTopic(*asked.name);
    if (topic != nullptr) return BeginTopic(topic);
    if (by_id) return AddError({}, asked.topic_id, KafkaError::kUnknownTopicId);
    if (!IsValidTopicName(*asked.name)) {
      return AddError(*asked.name, {}, KafkaError::kInvalidTopicException);
    }
    const bool creates =
        request_.allow_auto_topic_creation && services_.settings.auto_create_topics;
    if (creates) AutoCreate(*asked.name);
    AddError(*asked.name, {},
             creates && ViolatesPolicy(*asked.name) ? KafkaError::kPolicyViolation
                                                    : KafkaError::kUnknownTopicOrPartition);
  }

  // The response does not wait for the controller, whose refusal brings the rule into the log.
  bool ViolatesPolicy(std::string_view name) const {
    const auto& policies = services_.creator->PoliciesOf(*image_, services_.topic_defaults);
    const metadata::Topic topic{.name = std::string(name)};
    if (policies.size() == 0 || topic.internal()) return false;
    std::int64_t replicas = services_.settings.replication_factor;
    if (replicas == 0) {
      replicas = std::clamp<std::int64_t>(std::ssize(image_->ExpectedBrokers()), 1,
                                          metadata::kDefaultReplicas);
    }
    const auto violations = policies.Violations(
        {.after = topic, .partitions = services_.settings.partitions, .replicas = replicas});
    return std::ranges::any_of(violations, &metadata::PolicyViolation::enforced);
  }

  // Over its quota the client gets no topic yet, and asks again as it does anyway.
  void AutoCreate(std::string_view name) const {
    if (!services_.creator->WouldStart(name)) return;
    MutationQuota quota = MutationQuotaOf(services_, context_, request_);
    if (!quota.Take(services_.settings.partitions)) return quota.Settle({});
    services_.creator->Want(name, image_->ExpectedBrokers().size(), *context_.caller,
                            [quota](const auto& results) mutable { quota.Settle(results); });
  }

  void AddError(std::optional<std::string_view> name, const Uuid& id, KafkaError error) {
    Topic& topic = response_.topics.emplace_back();
    topic.error_code = error;
    topic.topic_id = id;
    topic.name.reset();
    if (name || context_.version < kAskedByIdFirst) topic.name = name.value_or(std::string_view{});
  }

  void BeginTopic(metadata::TopicPtr found) {
    topic_ = std::move(found);
    const metadata::Topic& known = *topic_;
    Topic& topic = response_.topics.emplace_back();
    topic.name = known.name;
    topic.topic_id = known.id;
    topic.is_internal = known.internal();
    topic.default_replicas = request_.include_default_replicas && known.default_replicas;
    if (request_.include_topic_authorized_operations) {
      topic.topic_authorized_operations = kTopicOperations;
    }
    topic.partitions.reserve(known.partitions.size());
  }

  AnsweredPartition MakePartition(const metadata::Topic& topic,
                                  const metadata::Partition& known) const {
    DescribedPartition described =
        DescribePartition(services_, *image_, context_.listener, topic, known);
    AnsweredPartition out;
    out.partition_index = known.number;
    out.leader_id = described.leader.value;
    out.leader_epoch = described.leader_epoch;
    out.error_code = described.error;
    if (described.error == KafkaError::kListenerNotFound &&
        context_.version < kListenerNotFoundFirst)
      out.error_code = KafkaError::kLeaderNotAvailable;
    out.replica_nodes = std::move(described.replicas);
    out.isr_nodes = std::move(described.in_sync);
    out.offline_replicas = std::move(described.offline);
    if (context_.version < kNullMeansAll) HideOffline(out);
    return out;
  }

  // Version 0 cannot say which replicas are offline: they are left out, with an error.
  void HideOffline(AnsweredPartition& partition) const {
    const auto is_offline = [this](std::int32_t id) { return !IsLive(services_, BrokerId{id}); };
    const auto hidden = std::erase_if(partition.replica_nodes, is_offline) +
                        std::erase_if(partition.isr_nodes, is_offline);
    if (hidden > 0 && partition.error_code == KafkaError::kNone) {
      partition.error_code = KafkaError::kReplicaNotAvailable;
    }
  }

  const Services& services_;
  const RequestContext context_;
  MetadataRequest request_;  // its names may be views into the image
  Reply<MetadataResponse> reply_;
  const metadata::ImagePtr image_;
  MetadataResponse response_;
  std::set<BrokerId> listed_;
  bool each_once_ = false;  // no topic of the request repeats
  std::set<std::pair<std::optional<std::string_view>, Uuid>> seen_;
  std::size_t next_ = 0;      // of the request's topics
  metadata::TopicPtr topic_;  // the response's last one, if it exists
  std::size_t items_ = 0;     // topics and partitions so far
};

void RunLater(const Services& services, Duration pause, Thunk step) {
  auto guarded = [owner = Lifetime::Watch(services.large_answers),
                  step = std::move(step)]() mutable {
    if (!owner.ended()) step();
  };
  if (pause == Duration{}) {
    services.loop->Post(std::move(guarded));
  } else {
    services.loop->RunAfter(pause, std::move(guarded));
  }
}

void ContinueLargeAnswers(const Services& services, Duration pause) {
  RunLater(services, pause, [&services] {
    services.loop->NameTurn("Metadata");
    AnswerSteps& waiting = *services.large_answers;
    const std::optional<Duration> next = waiting.front()();
    if (!next) waiting.pop_front();
    if (!waiting.empty()) ContinueLargeAnswers(services, next.value_or(Duration{}));
  });
}

void Gather(const Services& services, std::unique_ptr<MetadataAnswer> answer) {
  const std::optional<Duration> pause = answer->Step();
  if (!pause) return;
  if (!answer->is_large()) {
    RunLater(services, *pause, [&services, answer = std::move(answer)]() mutable {
      Gather(services, std::move(answer));
    });
    return;
  }
  // Side by side they would all be whole, and in memory, at the same time.
  services.large_answers->emplace_back([answer = std::move(answer)] { return answer->Step(); });
  if (services.large_answers->size() == 1) ContinueLargeAnswers(services, *pause);
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<MetadataRequest> request, Reply<MetadataResponse> reply) {
  Gather(services, std::make_unique<MetadataAnswer>(services, context, std::move(*request),
                                                    std::move(reply)));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(Metadata, &broker::Answer)
