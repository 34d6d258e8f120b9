// DeleteTopics as a decision: a topic is hidden, ends, or comes back; see controller.h.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "metadata/configs/protection.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/controller/policy_rules.h"
#include "metadata/controller/topic_rules.h"
#include "metadata/image/losses.h"
#include "metadata/image/rights.h"
#include "proto/kafka/constants.h"

namespace kronika::metadata {
namespace {

// Without their coordinators' records open transactions never end, and decided ones are torn. A
// topic with a lost partition has no other way out.
bool HoldsTransactions(const Image& image, const Topic& topic) {
  const auto is_lost = [&](const auto& partition) { return IsLost(image, partition->members); };
  return topic.name == kafka::kTransactionTopic && std::ranges::none_of(topic.partitions, is_lost);
}

// Null: there is none that the intent can mean.
TopicPtr TopicOf(const Image& image, const DeleteRequest& request) {
  const bool only_hidden = Undoes(request.intent) || request.intent == DeleteIntent::kDiscard;
  TopicPtr topic = image.FindStoredTopic(request.id);
  if (!request.name.empty()) {
    topic = only_hidden ? nullptr : image.FindTopic(request.name);
    if (!topic) topic = image.FindHiddenTopic(request.name);
  }
  if (!topic) return nullptr;
  if (request.intent == DeleteIntent::kRename) return topic->hidden ? nullptr : topic;
  if (topic->hidden) return request.intent == DeleteIntent::kDelete ? nullptr : topic;
  // It is this very topic, and the request came twice.
  if (request.intent == DeleteIntent::kUndo) return topic;
  if (request.intent == DeleteIntent::kUndoAs)
    return topic->name == request.new_name ? topic : nullptr;
  return only_hidden ? nullptr : topic;
}

// A permanent deletion by a name that several topics have, live or hidden.
bool IsAmbiguous(const Image& image, const DeleteRequest& request) {
  const auto* hidden = image.hidden_names.Find(request.name);
  if (hidden == nullptr) return false;
  if (request.intent == DeleteIntent::kDiscard) return hidden->size() > 1;
  return request.intent == DeleteIntent::kForGood &&
         (hidden->size() > 1 || image.FindTopic(request.name) != nullptr);
}

// Rights go by name, so a new name is as good as copying the records from one topic to another.
bool MayRename(const ControllerView& view, const Topic& topic, std::string_view name) {
  const auto may = [&](Operation operation, std::string_view on) {
    return IsAllowed(view.image, view.caller, operation, {ResourceType::kTopic, on});
  };
  const bool repeated = !topic.hidden && topic.name == name;
  return IsAllowedOnTopic(view.image, view.caller, Operation::kCreate, name) &&
         may(Operation::kWrite, name) &&
         (repeated || (may(Operation::kRead, topic.name) &&
                       IsAllowedOnTopic(view.image, view.caller, Operation::kDelete, topic.name)));
}

bool IsPermitted(const ControllerView& view, const DeleteRequest& request, const Topic* topic) {
  const auto may = [&](Operation operation, std::string_view name) {
    return IsAllowedOnTopic(view.image, view.caller, operation, name);
  };
  if (topic && Renames(request.intent)) return MayRename(view, *topic, request.new_name);
  if (topic) {
    const bool creates = request.intent == DeleteIntent::kUndo;
    return may(Operation::kDelete, topic->name) &&
           (!creates || may(Operation::kCreate, topic->name));
  }
  // Only who may see a name learns that there is no such topic.
  return request.name.empty() || may(Operation::kDelete, request.name) ||
         IsAllowed(view.image, view.caller, Operation::kDescribe,
                   {ResourceType::kTopic, request.name});
}

// A broker that is low on disk space still discards the topics that were deleted earlier.
bool IsDeletionDisabled(const ControllerView& view, DeleteIntent intent) {
  if (view.settings.delete_topics || !Deletes(intent)) return false;
  return intent != DeleteIntent::kDiscard || view.caller != TheCluster();
}

Record Deletion(const ControllerView& view, const DeleteRequest& request, const Topic& topic) {
  if (topic.hidden) return RemovalOf(topic);
  Term highest = std::max(request.highest_leader_epoch, topic.epoch_floor);
  for (const auto& partition : topic.partitions)
    highest = std::max(highest, partition->epoch_floor);
  const Term floor = highest + kEpochFloorMargin;
  const std::int64_t grace_ms = view.settings.delete_topic_grace_ms;
  const bool kept = request.intent == DeleteIntent::kDelete && grace_ms > 0 && !topic.internal();
  if (!kept && request.intent != DeleteIntent::kRename)
    return TopicDeleted{.topic = topic.id, .epoch_floor = floor};
  return TopicHidden{.topic = topic.id,
                     .epoch_floor = floor,
                     .grace = {.from_ms = view.wall_ms, .until_ms = view.wall_ms + grace_ms}};
}

class DeletionPlanner {
 public:
  explicit DeletionPlanner(const ControllerView& view) : view_(view), names_(view.image) {}

  TopicResult Plan(const DeleteRequest& request, Records& records) {
    const TopicPtr topic = TopicOf(view_.image, request);
    if (auto refusal = Check(request, topic.get()))
      return {.name = request.name, .id = request.id, .refusal = std::move(refusal)};
    planned_.insert(topic->id);
    const bool renames = Renames(request.intent);
    const std::string& name = renames ? request.new_name : topic->name;
    if (!Undoes(request.intent) && !renames) {
      records.push_back(Deletion(view_, request, *topic));
    } else if (topic->hidden || topic->name != name) {
      if (!topic->hidden) records.push_back(Deletion(view_, request, *topic));
      names_.topic_names.Set(name, topic->id);
      records.emplace_back(TopicUndeleted{.topic = topic->id, .name = renames ? name : ""});
    }
    return {.name = name, .id = topic->id};
  }

 private:
  std::optional<Refusal> Check(const DeleteRequest& request, const Topic* topic) const {
    // Released brokers cannot decode a new refusal code, but they pass this one on with its text.
    if (IsDeletionDisabled(view_, request.intent)) {
      return Refusal{.code = RefusalCode::kPolicyViolation,
                     .text =
                         "Topic deletion is disabled: the controller has "
                         "delete.topic.enable=false."};
    }
    if (!IsPermitted(view_, request, topic)) return Denial(RefusalCode::kTopicDenied);
    if (!topic) {
      return Refusal{
          .code = request.name.empty() ? RefusalCode::kUnknownTopicId : RefusalCode::kUnknownTopic,
          .text = "This server does not host this topic."};
    }
    if (planned_.contains(topic->id))
      return Refusal{.code = RefusalCode::kInvalidRequest,
                     .text = "The topic appears twice in the request."};
    if (IsAmbiguous(view_.image, request)) {
      return Refusal{.code = RefusalCode::kInvalidRequest,
                     .text = "Several live or deleted topics have this name. Specify the id."};
    }
    if (!topic->hidden && !Undoes(request.intent) && IsOwnedByRegistry(*topic))
      return RefuseChangeOfSchemasTopic("be deleted or renamed");
    if (!topic->hidden && Deletes(request.intent) && IsProtected(*topic)) {
      return Refusal{.code = RefusalCode::kPolicyViolation,
                     .text = ProtectionText(topic->name, "it cannot be deleted")};
    }
    if (request.intent == DeleteIntent::kUndoAs)
      return topic->hidden ? CheckRenaming(*topic, request) : std::nullopt;
    if (request.intent == DeleteIntent::kRename) {
      if (topic->internal())
        return Refusal{.code = RefusalCode::kInvalidRequest,
                       .text = "An internal topic cannot be renamed."};
      return topic->name != request.new_name ? CheckRenaming(*topic, request) : std::nullopt;
    }
    // Its name may have been taken while it was hidden, or "a_b" made beside "a.b".
    if (request.intent == DeleteIntent::kUndo)
      return topic->hidden ? CheckTopicName(names_, topic->name) : std::nullopt;
    if (!HoldsTransactions(view_.image, *topic)) return std::nullopt;
    return Refusal{
        .code = RefusalCode::kInvalidRequest,
        .text =
            "The topic cannot be deleted, because open transactions could never "
            "complete without it. To end a transaction, use `kronika txn abort` instead."};
  }

  // To the policies of its new name the topic is new. The reversal of a mirror, which is exempt,
  // is known by a live topic and a caller with ALTER on the cluster.
  std::optional<Refusal> CheckRenaming(const Topic& topic, const DeleteRequest& request) const {
    if (auto wrong = CheckNewName(request.new_name)) return wrong;
    const bool reverses = request.intent == DeleteIntent::kRename &&
                          IsAllowed(view_.image, view_.caller, Operation::kAlter, kClusterResource);
    if (reverses || request.new_name == topic.name) return std::nullopt;
    if (!topic.hidden && IsProtected(topic)) {
      return Refusal{.code = RefusalCode::kPolicyViolation,
                     .text = ProtectionText(topic.name, "it cannot be renamed")};
    }
    const Topic renamed{
        .name = request.new_name, .configs = topic.configs, .keeps_all = topic.keeps_all};
    return policies_.Check({.after = renamed,
                            .partitions = std::ssize(topic.partitions),
                            .replicas = std::ssize(topic.partitions.front()->members.voters)});
  }

  std::optional<Refusal> CheckNewName(const std::string& name) const {
    if (!Topic{.name = name}.internal()) return CheckNewTopicName(names_, name);
    return Refusal{.code = RefusalCode::kInvalidTopicName,
                   .text = fmt::format("'{}' is the name of an internal topic.", name)};
  }

  const ControllerView& view_;
  const PolicyRules policies_{view_};
  Image names_;  // only its topic_names: with those that this request brings back
  std::set<Uuid> planned_;
};

}  // namespace

TopicPlan DeleteTopics(const ControllerView& view, std::span<const DeleteRequest> requests) {
  DeletionPlanner planner(view);
  TopicPlan plan;
  for (const auto& request : requests) plan.results.push_back(planner.Plan(request, plan.records));
  return plan;
}

}  // namespace kronika::metadata
