// The steps of `kronika cluster recover` on a surviving broker; see handlers.h.
#include <memory>
#include <utility>

#include "broker/handlers/handlers.h"
#include "broker/model/audit_log.h"
#include "broker/recovery/survivor.h"

namespace kronika::broker {
namespace {

// 100,000 partitions take about 15 MB.
constexpr std::size_t kPlanBytesMax = std::size_t{512} << 20;

// 409: it is not to be done; 503: it may be tried again.
auto RespondToStep(const auto& call) {
  return [call](const Status& outcome) {
    if (outcome) return call.respond(api::Accepted{});
    call.Refuse({outcome.error().code == ErrorCode::kBusy ? 503 : 409, outcome.error().text});
  };
}

void AuditStep(Broker& broker, const metadata::Caller& caller, std::string_view step) {
  broker.audit().Write(
      AuditEvent::kChange,
      {{"principal", caller.principal}, {"address", caller.address}, {"change", step}});
}

void SurveyBroker(Handlers& handlers, const admin::ExchangeOf<admin::route::kSurvey>& call) {
  handlers.broker().survivor().Describe([call](const Result<Survey>& survey) {
    if (!survey) return call.Refuse({503, survey.error().text});
    call.respond(api::Document::Of(EncodeSurvey(*survey)));
  });
}

void HoldBroker(Handlers& handlers, const admin::ExchangeOf<admin::route::kHold>& call) {
  AuditStep(handlers.broker(), call.caller, "asked to hold this broker");
  handlers.broker().survivor().HoldFor(call.request.generation, RespondToStep(call));
}

Status AppendToPlan(Broker& broker, const api::PlanPart& part, std::string& plan) {
  if (broker.survivor().WhyHeld().empty())
    return Fail(ErrorCode::kInvalidArgument,
                "this broker is not quarantined for recovery: run `kronika cluster recover` again");
  if (part.position == 0) plan.clear();
  if (part.position != plan.size() || plan.size() + part.bytes.size() > kPlanBytesMax)
    return Fail(
        ErrorCode::kInvalidArgument,
        "the recovery plan is too large, or its parts arrived out of order, so it was not applied");
  plan += part.bytes;
  return {};
}

void BeginGeneration(Broker& broker, const admin::ExchangeOf<admin::route::kBeginGeneration>& call,
                     const std::string& plan) {
  if (plan.empty()) return call.Refuse({409, "no recovery plan was uploaded to this broker"});
  const auto first = DecodeImage(AsBytes(plan));
  if (!first) return RespondToStep(call)(std::unexpected(first.error()));
  AuditStep(broker, call.caller, "asked to begin a generation");
  broker.survivor().Begin(*first, RespondToStep(call));
}

}  // namespace

void ServeRecovery(Handlers& handlers) {
  constexpr auto kRunning = Handlers::Requires::kRunning;
  const auto plan = std::make_shared<std::string>();  // as far as it has been uploaded
  handlers.Serve(admin::route::kSurvey, kRunning, &SurveyBroker);
  handlers.Serve(admin::route::kHold, kRunning, &HoldBroker);
  handlers.Serve(admin::route::kUploadPlan, kRunning, [plan](Handlers& self, const auto& call) {
    RespondToStep(call)(AppendToPlan(self.broker(), call.request, *plan));
  });
  handlers.Serve(admin::route::kBeginGeneration, kRunning,
                 [plan](Handlers& self, const auto& call) {
                   BeginGeneration(self.broker(), call, std::exchange(*plan, {}));
                 });
}

}  // namespace kronika::broker
