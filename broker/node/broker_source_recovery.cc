// The steps of a recovery and of a check, as the admin port takes them; see broker_source.h.
#include <utility>

#include "broker/admin/check_answers.h"
#include "broker/model/audit_log.h"
#include "broker/node/broker_source.h"
#include "broker/recovery/survivor.h"

namespace kronika::broker {
namespace {

// 100,000 partitions take about 15 MB.
constexpr std::size_t kPlanBytesMax = std::size_t{512} << 20;

// 409: it is not to be done; 503: it may be asked again.
admin::HttpAnswer AnswerOf(const Status& outcome) {
  if (outcome) return {.body = "ok\n"};
  const int status = outcome.error().code == ErrorCode::kBusy ? 503 : 409;
  return {.status = status, .body = outcome.error().text + "\n"};
}

Status TakePart(std::string& plan, const admin::RecoveryRequest& request, bool held) {
  if (!held) return Fail(ErrorCode::kInvalidArgument, "this broker is not held");
  if (request.position == 0) plan.clear();
  if (request.position != plan.size() || plan.size() + request.bytes.size() > kPlanBytesMax)
    return Fail(ErrorCode::kInvalidArgument, "the plan's parts are out of order, or too many");
  plan += request.bytes;
  return {};
}

}  // namespace

admin::HttpAnswer BrokerSource::Check(const admin::CheckRequest& request) const {
  if (!running() || stopping_)
    return {.status = 503, .body = "this broker is starting or stopping: ask again\n"};
  return AnswerCheck(request, *broker_->scrub(), broker_->leadership(), answering_.watch());
}

admin::HttpAnswer BrokerSource::Recover(const admin::RecoveryRequest& request,
                                        const metadata::Caller& caller) const {
  if (!running() || stopping_)
    return {.status = 503, .body = "this broker is starting or stopping: ask again\n"};
  Survivor& survivor = broker_->survivor();
  const auto later = [&](std::string_view what, auto start) -> admin::HttpAnswer {
    broker_->audit().Write(
        AuditEvent::kChange,
        {{"principal", caller.principal}, {"address", caller.address}, {"change", what}});
    return {.later = [start](admin::Tell tell) {
      start([tell = std::move(tell)](const Status& outcome) { tell(AnswerOf(outcome)); });
    }};
  };
  switch (request.step) {
    case admin::RecoveryRequest::Step::kSurvey:
      return {.content_type = "application/octet-stream",
              .body = EncodeSurvey(survivor.Describe())};
    case admin::RecoveryRequest::Step::kHold:
      return later("asked to hold this broker",
                   [&survivor, generation = request.generation](Done<void> done) {
                     survivor.HoldFor(generation, std::move(done));
                   });
    case admin::RecoveryRequest::Step::kPlan:
      return AnswerOf(TakePart(plan_, request, !survivor.WhyHeld().empty()));
    case admin::RecoveryRequest::Step::kBegin: {
      if (plan_.empty()) return {.status = 409, .body = "no plan was given\n"};
      const auto first = DecodeImage(AsBytes(std::exchange(plan_, {})));
      if (!first) return AnswerOf(std::unexpected(first.error()));
      return later("asked to begin a generation", [&survivor, first = *first](Done<void> done) {
        survivor.Begin(first, std::move(done));
      });
    }
  }
  std::unreachable();
}

}  // namespace kronika::broker
