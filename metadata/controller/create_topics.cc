// CreateTopics as a decision; see controller.h.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/candidates.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/group_ids.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/policy_rules.h"
#include "metadata/controller/protection_rules.h"
#include "metadata/controller/tiering_rules.h"
#include "metadata/controller/topic_rules.h"
#include "metadata/image/format_version.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/rights.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

// A test suite deletes and creates one name all day, and each hidden partition is a Raft group.
std::optional<Refusal> CheckHiddenNamesakes(const Image& image, const std::string& name) {
  constexpr std::size_t kTopicsAlwaysAllowed = 5;
  constexpr std::size_t kHiddenPartitionsMax = 10'000;
  const auto* hidden = image.hidden_names.Find(name);
  if (hidden == nullptr || hidden->size() <= kTopicsAlwaysAllowed) return std::nullopt;
  std::size_t partitions = 0;
  for (const Uuid& id : *hidden) partitions += image.FindStoredTopic(id)->partitions.size();
  if (partitions < kHiddenPartitionsMax) return std::nullopt;
  return Refusal{RefusalCode::kPolicyViolation,
                 fmt::format("{} deleted topics of this name are still kept, with {} partitions. "
                             "Purge them with `kronika topic delete {} --now --deleted`. With "
                             "delete.topic.grace.ms=0, deleted topics are not kept.",
                             hidden->size(), partitions, name)};
}

class TopicPlanner {
 public:
  explicit TopicPlanner(const ControllerView& view)
      : view_(view), image_(view.image), load_(LoadOf(view.image)), group_ids_(view.image) {
    Candidates candidates = CandidatesFor(view);
    brokers_ = std::move(candidates.brokers);
    left_out_ = std::move(candidates.left_out);
    cordoned_ = candidates.cordoned;
  }

  TopicResult Plan(const TopicRequest& request, Records& records) {
    TopicResult result{.name = request.name, .id = request.id};
    if (auto refusal = CheckNewTopicName(image_, request.name))
      return Refused(result, std::move(*refusal));
    if (auto refusal = CheckAgainstPlanned(request.name))
      return Refused(result, std::move(*refusal));
    auto configs = CheckTopicConfigs(request.configs);
    if (configs.refusal) return Refused(result, std::move(*configs.refusal));
    for (const ConfigValue& config : configs.configs) {
      if (auto refusal = CheckVersionOfConfig(image_, config.name))
        return Refused(result, std::move(*refusal));
    }
    Topic wanted{.name = request.name, .configs = std::move(configs.configs)};
    if (auto refusal = ApplyProtection(view_, nullptr, wanted))
      return Refused(result, std::move(*refusal));
    if (auto refusal = CheckShareConfigsOfTopic(wanted.configs))
      return Refused(result, std::move(*refusal));
    if (auto refusal = CheckTiering(view_, nullptr, wanted))
      return Refused(result, std::move(*refusal));
    auto refusal = request.assignment.empty() ? CheckCounts(request, result)
                                              : CheckAssignment(request, result);
    if (!refusal) refusal = CheckSchemaConfigs(wanted, static_cast<std::size_t>(result.partitions));
    if (!refusal) {
      refusal = policies_.Check({.after = wanted,
                                 .partitions = result.partitions,
                                 .replicas = result.replication_factor});
    }
    if (refusal) return Refused(result, std::move(*refusal));
    return Add(request, std::move(wanted.configs), result, records);
  }

 private:
  static TopicResult Refused(TopicResult& result, Refusal refusal) {
    return {.name = result.name, .id = {}, .refusal = std::move(refusal)};
  }
  static Refusal Refuse(RefusalCode code, std::string text) {
    return {.code = code, .text = std::move(text)};
  }

  // Names that this request has already made collide like existing ones.
  std::optional<Refusal> CheckAgainstPlanned(std::string_view name) const {
    return CheckTopicName(planned_names_, name);
  }

  std::optional<Refusal> CheckCounts(const TopicRequest& request, TopicResult& result) const {
    const auto registered = static_cast<std::int32_t>(brokers_.size());
    result.partitions = request.partitions == -1 ? view_.settings.partitions : request.partitions;
    result.replication_factor = request.replication_factor;
    if (request.replication_factor == -1) {
      const auto configured = view_.settings.replication_factor;
      result.replication_factor =
          configured != 0 ? configured : std::clamp(registered + cordoned_, 1, kDefaultReplicas);
    }
    if (result.partitions < 1) {
      return Refuse(RefusalCode::kInvalidPartitions, "Number of partitions must be larger than 0.");
    }
    if (result.replication_factor < 1) {
      return Refuse(RefusalCode::kInvalidReplicationFactor,
                    "Replication factor must be larger than 0.");
    }
    if (result.replication_factor > registered) {
      return Refuse(
          RefusalCode::kInvalidReplicationFactor,
          fmt::format(
              "Unable to replicate the partition {} time(s): only {} broker(s) are registered{}.",
              result.replication_factor, registered, left_out_));
    }
    // With a majority alive the partitions can be written at once; the others join when they are
    // back.
    const auto live = std::ranges::count_if(
        brokers_, [](const PlacementBroker& broker) { return broker.live && !broker.drained; });
    const bool drained =
        std::ranges::find(brokers_, true, &PlacementBroker::drained) != brokers_.end();
    if (live >= result.replication_factor / 2 + 1) return std::nullopt;
    return Refuse(
        RefusalCode::kInvalidReplicationFactor,
        fmt::format("Unable to replicate the partition {} time(s): only {} broker(s) are alive{}.",
                    result.replication_factor, live, drained ? " and not drained" : ""));
  }

  std::optional<Refusal> CheckAssignment(const TopicRequest& request, TopicResult& result) const {
    if (request.partitions != -1 || request.replication_factor != -1) {
      return Refuse(
          RefusalCode::kInvalidRequest,
          "Both a manual assignment and a partition count or replication factor were given.");
    }
    const auto code = RefusalCode::kInvalidReplicaAssignment;
    const std::size_t factor = request.assignment.front().size();
    for (const auto& replicas : request.assignment) {
      if (replicas.empty())
        return Refuse(code, "The manual partition assignment includes an empty replica list.");
      if (replicas.size() != factor)
        return Refuse(code, "The partitions have different numbers of replicas.");
      std::set<BrokerId> distinct(replicas.begin(), replicas.end());
      if (distinct.size() != replicas.size())
        return Refuse(code, "A partition has two replicas on one broker.");
      if (auto wrong = CheckPlaces(image_, replicas)) return wrong;
    }
    result.partitions = static_cast<std::int32_t>(request.assignment.size());
    result.replication_factor = static_cast<std::int32_t>(factor);
    return std::nullopt;
  }

  static bool IsRestored(const std::vector<ConfigValue>& configs) {
    return std::ranges::count(configs, kRestoreConfig, &ConfigValue::name) > 0;
  }

  // A restore gives its largest batch as the ceiling, and has to be refused before it begins.
  std::optional<Refusal> CheckRestoredBytes(
      const std::vector<ConfigValue>& configs,
      const std::vector<std::vector<BrokerId>>& placed) const {
    const auto ceiling = std::ranges::find(configs, "max.message.bytes", &ConfigValue::name);
    if (!IsRestored(configs) || ceiling == configs.end()) return std::nullopt;
    const auto bytes = static_cast<std::uint64_t>(ConfigAsInt(ceiling->value));
    for (const BrokerId broker : placed | std::views::join) {
      const auto most = view_.batch_bytes_max.find(broker);
      if (most == view_.batch_bytes_max.end() || most->second >= bytes) continue;
      return Refuse(
          RefusalCode::kInvalidConfig,
          fmt::format("A batch to restore has {} bytes, and the journal of broker {} accepts at "
                      "most {}: raise journal_file_bytes and journal_files there",
                      bytes, broker.value, most->second));
    }
    return std::nullopt;
  }

  // Producers may outlive the cluster that a restored topic comes from. If a new one got the id of
  // such a producer, a partition could take its batches for duplicates. The topic's id is random.
  void SkipProducerIds(const Uuid& topic, Records& records) {
    constexpr std::uint32_t kSkippedMin = 1 << 30;
    if (std::exchange(skipped_producer_ids_, true)) return;
    const auto count = kSkippedMin + std::hash<Uuid>{}(topic) % kSkippedMin;
    records.emplace_back(ProducerIdsAllocated{.first = image_.next_producer_id,
                                              .count = static_cast<std::int32_t>(count)});
  }

  TopicResult Add(const TopicRequest& request, std::vector<ConfigValue> configs,
                  TopicResult& result, Records& records) {
    if (partitions_ + result.partitions > kPartitionsPerRequestMax) {
      return Refused(result, Refuse(RefusalCode::kPolicyViolation,
                                    fmt::format("One request may create {} partitions at most.",
                                                kPartitionsPerRequestMax)));
    }
    if (const MirrorLink* link = FindLinkThatAwaits(image_, request.name);
        link != nullptr && view_.caller.principal != TheCluster().principal) {
      return Refused(result,
                     Refuse(RefusalCode::kPolicyViolation,
                            fmt::format("The name is reserved for mirror link {}, as long as "
                                        "a kept tail of this topic exists.",
                                        link->name)));
    }
    if (auto refusal = CheckHiddenNamesakes(image_, request.name))
      return Refused(result, std::move(*refusal));
    PlacementLoad load = load_;
    const auto placed = request.assignment.empty()
                            ? Place(brokers_, result.partitions, result.replication_factor, load)
                            : request.assignment;
    if (auto refusal = CheckRestoredBytes(configs, placed))
      return Refused(result, std::move(*refusal));
    TopicCreated record{.name = request.name, .topic = request.id, .configs = std::move(configs)};
    if (auto refusal = adoptions_.Take(record)) return Refused(result, std::move(*refusal));
    record.partitions = PlacedOn(placed, !request.assignment.empty());
    group_ids_.Assign(request.name, record.partitions);
    record.default_replicas = request.assignment.empty() && request.replication_factor == -1;
    Records added;
    if (IsRestored(record.configs)) SkipProducerIds(request.id, added);
    added.emplace_back(std::move(record));
    const std::size_t bytes = EncodeRecords(added).size();
    if (bytes_ + bytes > view_.entry_bytes_max) {
      return Refused(result, Refuse(RefusalCode::kPolicyViolation,
                                    "The request is too large for one metadata log entry: create "
                                    "fewer topics or partitions at once."));
    }
    bytes_ += bytes;
    partitions_ += result.partitions;
    group_ids_.Reserve(request.name, std::get<TopicCreated>(added.back()).partitions);
    load_ = std::move(load);
    planned_names_.topic_names.Set(request.name, request.id);
    std::ranges::move(added, std::back_inserter(records));
    return result;
  }

  const ControllerView& view_;
  const Image& image_;
  Adoptions adoptions_{view_};
  const PolicyRules policies_{view_};
  PlacementLoad load_;
  std::vector<PlacementBroker> brokers_;
  std::int32_t cordoned_ = 0;
  std::string left_out_;  // registered brokers that are not among them, for people
  Image planned_names_;   // only its topic_names
  GroupIdAllocator group_ids_;
  std::int64_t partitions_ = 0;
  std::size_t bytes_ = 0;
  bool skipped_producer_ids_ = false;
};

TopicResult DuplicateResult(const std::string& name) {
  return {
      .name = name,
      .id = {},
      .refusal = Refusal{.code = RefusalCode::kInvalidRequest, .text = "Duplicate topic name."}};
}

}  // namespace

TopicPlan CreateTopics(const ControllerView& view, std::span<const TopicRequest> requests) {
  std::map<std::string, int> mentions;
  for (const auto& request : requests) ++mentions[request.name];
  TopicPlanner planner(view);
  TopicPlan plan;
  for (const auto& request : requests) {
    if (!IsAllowedOnTopic(view.image, view.caller, Operation::kCreate, request.name)) {
      plan.results.push_back(
          {.name = request.name, .id = {}, .refusal = Denial(RefusalCode::kTopicDenied)});
      continue;
    }
    plan.results.push_back(mentions[request.name] > 1 ? DuplicateResult(request.name)
                                                      : planner.Plan(request, plan.records));
  }
  return plan;
}

Records AllocateProducerIds(const Image& image, BrokerId broker) {
  return {ProducerIdsAllocated{
      .broker = broker, .first = image.next_producer_id, .count = kProducerIdBlock}};
}

}  // namespace kronika::metadata
