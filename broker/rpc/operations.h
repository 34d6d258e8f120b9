// The operations of the controller, each declared once. Forwarding, retries, the check of rights
// and the audit lines follow from the declaration; operation_spec.h explains its parts, and
// broker/README.md how to add one.
//
// Pure; any thread. Kinds and bytes never change once they are released. An operation without
// Decide(), or one that needs a safety check first, has its steps in
// controller/controller_calls.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "base/rng.h"
#include "broker/model/addition_request.h"
#include "broker/model/quorum.h"
#include "broker/model/replacement_request.h"
#include "broker/model/state_request.h"
#include "broker/rpc/operation_spec.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/moves.h"
#include "metadata/store/codec.h"

namespace kronika::broker::wire {
class AlterQuotas;
class BalanceText;
class ChangeMirrors;
class ChangeToken;
class ClaimBucket;
class FollowTopics;
class ReleasePins;
class SetBalanceMode;
class TokenChanged;
class TopicsFollowed;
}  // namespace kronika::broker::wire

namespace kronika::broker::op {

using View = metadata::ControllerView;
// Both have one element for each topic, partition or resource of the request, in its order.
using TopicResults = std::vector<metadata::TopicResult>;
using Refusals = std::vector<std::optional<metadata::Refusal>>;

// It completes when every new partition has a leader that the forwarding broker knows.
struct CreateTopics {
  static constexpr OperationSpec kSpec{.kind = CallKind::kCreateTopics,
                                       .rights = kCheckedByDecision};
  struct Request {
    std::vector<metadata::TopicRequest> topics;  // without ids
    bool validate_only = false;
  };
  using Response = TopicResults;
  static void DrawIds(Rng& rng, Request& request);
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
  static bool IsVisible(const LocalView& local, const Request& request, const Response& response);
};

// A topic's `partitions` is its new number of them.
struct CreatePartitions {
  static constexpr OperationSpec kSpec{.kind = CallKind::kCreatePartitions,
                                       .rights = kCheckedByDecision};
  using Request = CreateTopics::Request;
  using Response = TopicResults;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
  static bool IsVisible(const LocalView& local, const Request& request, const Response& response);
};

struct DeleteTopics {
  static constexpr OperationSpec kSpec{.kind = CallKind::kDeleteTopics,
                                       .rights = kCheckedByDecision};
  using Request = std::vector<metadata::DeleteRequest>;
  using Response = TopicResults;
  static void Prepare(const LocalView& local, Request& request);
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// It decides where partitions shall be; the reassignments go on after it completes.
struct MovePartitions {
  static constexpr OperationSpec kSpec{.kind = CallKind::kMovePartitions,
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true};
  struct Request {
    std::vector<metadata::MoveRequest> moves;
    bool factor_may_change = true;
  };
  using Response = Refusals;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

struct AlterConfigs {
  static constexpr OperationSpec kSpec{
      .kind = CallKind::kAlterConfigs, .rights = kCheckedByDecision, .repeatable = true};
  struct Request {
    std::vector<metadata::AlterRequest> changes;
    bool validate_only = false;
  };
  using Response = Refusals;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// It changes users or ACLs. Only a change that passes metadata::CheckAccessChange can be encoded.
struct ChangeAccess {
  static constexpr OperationSpec kSpec{
      .kind = CallKind::kChangeAccess,
      .rights = OnCluster(metadata::Operation::kAlter),
      .needs_caller = true,
      // More than an entry of the metadata log holds, and less than a frame between brokers.
      .request_bytes_max = 4 << 20};
  using Request = std::vector<metadata::AccessChange>;
  using Response = std::vector<metadata::AccessResult>;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// It raises the cluster's metadata version. The error names the brokers that are too old.
struct RaiseVersion {
  static constexpr OperationSpec kSpec{.kind = CallKind::kRaiseVersion,
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true};
  struct Request {
    std::uint32_t version = 0;
    bool validate_only = false;
  };
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

struct DescribeQuorum {
  static constexpr OperationSpec kSpec{.kind = CallKind::kDescribeQuorum,
                                       .rights = OnCluster(metadata::Operation::kDescribe),
                                       .repeatable = true,
                                       .waits_until_applied = false};
  using Request = Nothing;
  using Response = Quorum;
};

// The controller first checks which directory asks to join.
struct AddBroker {
  static constexpr OperationSpec kSpec{.kind = CallKind::kAddBroker,
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true,
                                       .waits_until_applied = false};
  using Request = AdditionRequest;
  using Response = AdditionOutcome;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// The controller first checks that the broker is gone.
struct ReplaceLostBroker {
  static constexpr OperationSpec kSpec{.kind = CallKind::kReplaceLostBroker,
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true,
                                       .waits_until_applied = false};
  using Request = ReplacementRequest;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

// It drains, undrains or decommissions a broker. The controller first checks that the others can
// do without it.
struct ChangeState {
  static constexpr OperationSpec kSpec{.kind = CallKind::kChangeState,
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true};
  using Request = StateRequest;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

struct AllocateProducerIds {
  static constexpr OperationSpec kSpec{.kind = CallKind::kAllocateProducerIds,
                                       .rights = kBrokersOnly,
                                       .repeatable = true,
                                       .waits_until_applied = false};
  using Request = BrokerId;
  struct Response {
    std::int64_t first = 0;
    std::int32_t count = 0;
  };
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

struct ReplaceReplica {
  static constexpr OperationSpec kSpec{
      .kind = CallKind::kReplaceReplica, .rights = kBrokersOnly, .waits_until_applied = false};
  struct Request {
    GroupId group;
    raft::ReplicaId damaged;
  };
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

// The index of the answer holds all that was committed before the call.
struct ConfirmedIndex {
  static constexpr OperationSpec kSpec{
      .kind = CallKind::kConfirmedIndex, .rights = kBrokersOnly, .repeatable = true};
  using Request = Nothing;
  using Response = Nothing;
};

struct SetBalanceMode {
  static constexpr OperationSpec kSpec{
      .kind = CallKind{101}, .rights = OnCluster(metadata::Operation::kAlter), .repeatable = true};
  using Request = wire::SetBalanceMode;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

struct ReleasePins {
  static constexpr OperationSpec kSpec{
      .kind = CallKind{102}, .rights = OnCluster(metadata::Operation::kAlter), .repeatable = true};
  using Request = wire::ReleasePins;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

// The controller asks all brokers for their reports, and plans.
struct DescribeBalance {
  static constexpr OperationSpec kSpec{.kind = CallKind{103},
                                       .rights = OnCluster(metadata::Operation::kDescribe),
                                       .repeatable = true,
                                       .waits_until_applied = false};
  using Request = Nothing;
  using Response = wire::BalanceText;
};

// Only a change that passes metadata::CheckQuota can be decoded.
struct AlterQuotas {
  static constexpr OperationSpec kSpec{.kind = CallKind{104},
                                       .rights = OnCluster(metadata::Operation::kAlterConfigs),
                                       .repeatable = true,
                                       .request_bytes_max = ChangeAccess::kSpec.request_bytes_max};
  using Request = wire::AlterQuotas;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

// The forwarding broker has listed the marks before, and writes the claim's mark afterwards.
struct ClaimBucket {
  static constexpr OperationSpec kSpec{
      .kind = CallKind{105}, .rights = OnCluster(metadata::Operation::kAlter), .repeatable = true};
  using Request = wire::ClaimBucket;
  using Response = Nothing;
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

// broker/mirror/changes.h calls and describes these two.
struct ChangeMirrors {
  static constexpr OperationSpec kSpec{.kind = CallKind{106},
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true,
                                       .request_bytes_max = ChangeAccess::kSpec.request_bytes_max};
  using Request = wire::ChangeMirrors;
  using Response = Nothing;
  static void DrawIds(Rng& rng, Request& request);
  static Result<metadata::Records> Decide(const View& view, const Request& request);
};

struct FollowTopics {
  static constexpr OperationSpec kSpec{.kind = CallKind{107},
                                       .rights = OnCluster(metadata::Operation::kAlter),
                                       .repeatable = true,
                                       .request_bytes_max = ChangeAccess::kSpec.request_bytes_max};
  using Request = wire::FollowTopics;
  using Response = wire::TopicsFollowed;
  static void DrawIds(Rng& rng, Request& request);
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// It creates, renews or expires a delegation token. A repeated removal would report that there is
// no such token, so it is not sent again.
struct ChangeToken {
  static constexpr OperationSpec kSpec{
      .kind = CallKind{108}, .rights = kCheckedByDecision, .needs_caller = true};
  using Request = wire::ChangeToken;
  using Response = wire::TokenChanged;
  static Result<Plan<Response>> Decide(const View& view, const Request& request);
};

// What a broker says of itself, as the one record that it would become.
template <CallKind Kind>
struct Statement {
  static constexpr OperationSpec kSpec{
      .kind = Kind, .rights = kBrokersOnly, .repeatable = true, .waits_until_applied = false};
  using Request = metadata::Statement;
  using Response = Nothing;
};

// The controller serves those that are listed here.
using All = std::tuple<CreateTopics, CreatePartitions, DeleteTopics, MovePartitions, AlterConfigs,
                       ChangeAccess, RaiseVersion, DescribeQuorum, AddBroker, ReplaceLostBroker,
                       ChangeState, AllocateProducerIds, ReplaceReplica, ConfirmedIndex,
                       SetBalanceMode, ReleasePins, DescribeBalance, AlterQuotas, ClaimBucket,
                       ChangeMirrors, FollowTopics, ChangeToken, Statement<CallKind::kRegister>,
                       Statement<CallKind::kReplaceBroker>, Statement<CallKind::kReportMembership>>;

// `kind` is that of one of All.
const OperationSpec& SpecOf(CallKind kind);

}  // namespace kronika::broker::op
