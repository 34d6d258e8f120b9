// The decisions of the controller's operations; see operations.h.
#include "broker/rpc/operations.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/balance/commands.h"
#include "metadata/controller/alter_quotas.h"
#include "metadata/controller/tokens/token_changes.h"
#include "metadata/identity/additions.h"
#include "metadata/identity/identity.h"
#include "metadata/image/own_topic_ids.h"
#include "proto/controller.pb.h"

namespace kronika::broker::op {
namespace {

constexpr auto kSpecs =
    std::apply([](auto... each) { return std::array{decltype(each)::kSpec...}; }, All{});

constexpr auto kPeerKinds = std::apply(
    [](auto... each) { return std::array{CallKind::kForCaller, decltype(each)::kKind...}; },
    rpc::All{});

constexpr bool IsUsedOnce(CallKind kind) {
  return std::ranges::count(kSpecs, kind, &OperationSpec::kind) +
             std::ranges::count(kPeerKinds, kind) ==
         1;
}
static_assert(std::ranges::all_of(kSpecs, IsUsedOnce, &OperationSpec::kind) &&
                  std::ranges::all_of(kPeerKinds, IsUsedOnce),
              "two calls have the same kind");

}  // namespace

Result<metadata::Records> ClaimBucket::Decide(const View& view, const Request& request) {
  KRONIKA_ASSIGN(auto records, metadata::DecodeRecords(AsBytes(request.records())));
  const auto* claim =
      records.size() == 1 ? std::get_if<metadata::BucketClaimed>(&records.front()) : nullptr;
  if (claim == nullptr)
    return Fail(ErrorCode::kCorruption,
                "malformed inter-broker message: expected exactly one bucket claim");
  const auto& marks = view.image.ownership.marks;
  if (marks.empty() || claim->mark.claim > marks.back().claim) return records;
  if (marks.front() == claim->mark) return metadata::Records{};
  return Fail(ErrorCode::kInvalidArgument,
              "another claim of the bucket was made at the same time: run the command again");
}

const OperationSpec& SpecOf(CallKind kind) {
  const auto* found = std::ranges::find(kSpecs, kind, &OperationSpec::kind);
  KRONIKA_CHECK(found != kSpecs.end(), "not an operation of the controller");
  return *found;
}

// A request that comes twice must not bring back the id of a topic that was deleted in between
// (SAFETY A4).
void CreateTopics::DrawIds(Rng& rng, Request& request) {
  for (auto& topic : request.topics) topic.id = metadata::DrawUuid(rng);
}

Result<Plan<TopicResults>> CreateTopics::Decide(const View& view, const Request& request) {
  auto topics = request.topics;
  for (auto& topic : topics) topic.id = metadata::OwnTopicIds{view.image.cluster}.Mark(topic.id);
  auto plan = metadata::CreateTopics(view, topics);
  if (request.validate_only) plan.records.clear();
  return Plan<Response>{std::move(plan.records), std::move(plan.results)};
}

bool CreateTopics::IsVisible(const LocalView& local, const Request& request,
                             const Response& response) {
  if (request.validate_only) return true;
  for (const auto& result : response) {
    const auto topic = result.refusal ? nullptr : local.image->FindTopic(result.id);
    if (!topic) continue;  // refused, or deleted again meanwhile
    for (const auto& partition : topic->partitions) {
      const auto* state = local.leaders.Find(partition->group);
      if (!state || state->leader == kNoBroker) return false;
    }
  }
  return true;
}

Result<Plan<TopicResults>> CreatePartitions::Decide(const View& view, const Request& request) {
  auto plan = metadata::CreatePartitions(view, request.topics);
  if (request.validate_only) plan.records.clear();
  return Plan<Response>{std::move(plan.records), std::move(plan.results)};
}

bool CreatePartitions::IsVisible(const LocalView& local, const Request& request,
                                 const Response& response) {
  return CreateTopics::IsVisible(local, request, response);
}

void DeleteTopics::Prepare(const LocalView& local, Request& request) {
  const metadata::Image& image = *local.image;
  for (auto& topic : request) {
    const auto known = topic.name.empty() ? image.FindTopic(topic.id) : image.FindTopic(topic.name);
    if (!known) continue;
    for (const auto& partition : known->partitions) {
      if (const auto* state = local.leaders.Find(partition->group)) {
        topic.highest_leader_epoch =
            std::max({topic.highest_leader_epoch, state->leader_epoch, state->term});
      }
    }
  }
}

Result<Plan<TopicResults>> DeleteTopics::Decide(const View& view, const Request& request) {
  auto plan = metadata::DeleteTopics(view, request);
  return Plan<Response>{std::move(plan.records), std::move(plan.results)};
}

Result<Plan<Refusals>> MovePartitions::Decide(const View& view, const Request& request) {
  auto plan = metadata::MovePartitions(view, request.moves, request.factor_may_change);
  return Plan<Response>{std::move(plan.records), std::move(plan.refusals)};
}

Result<Plan<Refusals>> AlterConfigs::Decide(const View& view, const Request& request) {
  auto plan = metadata::AlterConfigs(view, request.changes);
  if (request.validate_only) plan.records.clear();
  return Plan<Response>{std::move(plan.records), std::move(plan.refusals)};
}

Result<Plan<ChangeAccess::Response>> ChangeAccess::Decide(const View& view,
                                                          const Request& request) {
  KRONIKA_ASSIGN(auto plan, metadata::ChangeAccess(view, request));
  return Plan<Response>{std::move(plan.records), std::move(plan.results)};
}

Result<metadata::Records> RaiseVersion::Decide(const View& view, const Request& request) {
  auto records = metadata::RaiseFormatVersion(view, request.version);
  if (records && request.validate_only) records->clear();
  return records;
}

Result<Plan<AdditionOutcome>> AddBroker::Decide(const View& view, const Request& request) {
  KRONIKA_ASSIGN(auto records, metadata::AddBroker(view, request.broker, request.directory));
  const Response outcome{.directory = request.directory, .was_there = records.empty()};
  return Plan<Response>{std::move(records), outcome};
}

Result<metadata::Records> ReplaceLostBroker::Decide(const View& view, const Request& request) {
  return metadata::ReplaceBroker(view.image, request.broker, request.directory);
}

Result<metadata::Records> ChangeState::Decide(const View& view, const Request& request) {
  return metadata::ChangeBrokerState(view, request.broker, request.change);
}

Result<Plan<AllocateProducerIds::Response>> AllocateProducerIds::Decide(const View& view,
                                                                        const Request& request) {
  Plan<Response> plan{.records = metadata::AllocateProducerIds(view.image, request)};
  if (const auto* block = std::get_if<metadata::ProducerIdsAllocated>(&plan.records.front()))
    plan.response = {block->first, block->count};
  return plan;
}

Result<metadata::Records> ReplaceReplica::Decide(const View& view, const Request& request) {
  return metadata::ReplaceReplica(view.image, request.group, request.damaged);
}

Result<metadata::Records> SetBalanceMode::Decide(const View& view, const Request& request) {
  return metadata::SetBalanceMode(view.image, request.mode());
}

Result<metadata::Records> ReleasePins::Decide(const View& view, const Request& request) {
  return metadata::ReleasePins(view.image, request.topic(), request.partition());
}

Result<metadata::Records> AlterQuotas::Decide(const View& view, const Request& request) {
  std::vector<metadata::QuotaSet> changes;
  for (const std::string& bytes : request.changes()) {
    KRONIKA_ASSIGN(auto change, metadata::DecodeQuota(AsBytes(bytes)));
    changes.push_back(std::move(change));
  }
  auto records = metadata::AlterQuotas(view, changes);
  if (records && request.validate_only()) records->clear();
  return records;
}

Result<Plan<ChangeToken::Response>> ChangeToken::Decide(const View& view, const Request& request) {
  metadata::TokenDecision decision;
  if (request.has_renew()) {
    decision = metadata::RenewToken(view, request.hmac_digest(), request.period_ms());
  } else if (request.has_expire()) {
    decision = metadata::ExpireToken(view, request.hmac_digest(), request.period_ms());
  } else {
    const auto& draft = request.create();
    if (draft.id().empty() || view.image.delegation_tokens.Find(draft.id()) != nullptr)
      return Fail(ErrorCode::kInvalidArgument, "a new delegation token needs an unused id");
    decision =
        metadata::CreateToken(view,
                              {.id = draft.id(),
                               .owner = draft.owner(),
                               .renewers = {draft.renewers().begin(), draft.renewers().end()},
                               .secret_fingerprint = draft.secret_fingerprint(),
                               .hmac_digest = request.hmac_digest()},
                              request.period_ms());
  }
  Plan<Response> plan{std::move(decision.records), Response()};
  plan.response.set_outcome(std::to_underlying(decision.outcome));
  plan.response.set_issued_ms(decision.token.issued_ms);
  plan.response.set_expires_ms(decision.token.expires_ms);
  plan.response.set_max_ms(decision.token.max_ms);
  return plan;
}

}  // namespace kronika::broker::op
