// The routes of the balancer, which the controller answers; see handlers.h.
#include "broker/handlers/handlers.h"
#include "broker/rpc/operations.h"
#include "broker/rpc/report_payload.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

Result<api::BalancePlan> PlanOf(const Result<wire::BalanceText>& response) {
  if (!response) return std::unexpected(response.error());
  return ReadPayload<api::BalancePlan>(AsBytes(response->report()), kMalformedReport);
}

void GetBalance(Handlers& handlers, const admin::ExchangeOf<admin::route::kBalance>& call) {
  handlers.broker().admin().Call<op::DescribeBalance>(
      call.caller, {}, handlers.Deadline(), [call](const Result<wire::BalanceText>& response) {
        auto plan = PlanOf(response);
        plan ? call.respond(std::move(*plan)) : call.Refuse(RefusalOf(plan.error()));
      });
}

void SetBalanceMode(Handlers& handlers,
                    const admin::ExchangeOf<admin::route::kSetBalanceMode>& call) {
  wire::SetBalanceMode change;
  change.set_mode(call.request.mode);
  handlers.broker().admin().Call<op::SetBalanceMode>(call.caller, change, handlers.Deadline(),
                                                     RespondToChange(call));
}

void ReleasePins(Handlers& handlers, const admin::ExchangeOf<admin::route::kReleasePins>& call) {
  wire::ReleasePins change;
  change.set_topic(call.request.topic);
  change.set_partition(call.request.partition.value_or(-1));
  handlers.broker().admin().Call<op::ReleasePins>(call.caller, change, handlers.Deadline(),
                                                  RespondToChange(call));
}

}  // namespace

void ServeBalance(Handlers& handlers) {
  handlers.Serve(admin::route::kBalance, Handlers::Requires::kStarted, &GetBalance);
  handlers.Serve(admin::route::kSetBalanceMode, Handlers::Requires::kStarted, &SetBalanceMode);
  handlers.Serve(admin::route::kReleasePins, Handlers::Requires::kStarted, &ReleasePins);
}

}  // namespace kronika::broker
