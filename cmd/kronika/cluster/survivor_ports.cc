// The requests /v1/recovery of broker/admin/routes.h; see survivor_ports.h.
#include "cmd/kronika/cluster/survivor_ports.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>

#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/admin/admin_api.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kPartBytes = 512 << 10;  // the port takes bodies of 1 MiB
// Of a step that writes for each of very many partitions.
constexpr auto kPatience = std::chrono::minutes(10);
constexpr auto kLookAgain = std::chrono::milliseconds(100);
// A broker that responds at all must not be taken for one that is unreachable.
const CallOptions kRecoveryStep{.code_of = [](int) { return ErrorCode::kBusy; }};

}  // namespace

Result<broker::Survey> SurvivorPorts::SurveyAt(const HostPort& admin) const {
  KRONIKA_ASSIGN(const auto sent, CallAdmin({admin, security_}, route::kSurvey, {}, kRecoveryStep));
  const std::string bytes = sent.render();
  auto survey = broker::DecodeSurvey(AsBytes(bytes));
  if (!survey) survey.error().where = admin.Describe();
  return survey;
}

Result<std::vector<broker::Survey>> SurvivorPorts::SurveyAll() {
  std::vector<broker::Survey> out;
  for (const HostPort& admin : addresses_) {
    auto survey = SurveyAt(admin);
    if (survey) {
      found_.emplace(survey->broker(), admin);
      out.push_back(std::move(*survey));
      continue;
    }
    const ErrorCode code = survey.error().code;
    if (code != ErrorCode::kUnavailable && code != ErrorCode::kTimedOut)
      return std::unexpected(std::move(survey).error());
    unreached_.push_back(fmt::format("{}: {}", admin.Describe(), survey.error().text));
  }
  if (!out.empty()) return out;
  return Fail(ErrorCode::kUnavailable,
              fmt::format("no broker is reachable ({}). Start those that still have their data "
                          "directory; this command does not need a quorum",
                          fmt::join(unreached_, "; ")));
}

Result<broker::Survey> SurvivorPorts::SurveyWhenSettled(BrokerId survivor,
                                                        Generation generation) const {
  const HostPort& admin = found_.at(survivor);
  const Error writes{ErrorCode::kTimedOut, "the broker is still flushing writes to disk",
                     admin.Describe()};
  WaitNotice notice;
  for (const client::Moment end = client::Now() + kPatience; client::Now() < end;) {
    auto survey = SurveyAt(admin);
    if (!survey) return survey;
    if (survey->broker() != survivor || !survey->hold || survey->hold->generation != generation) {
      return Fail(
          ErrorCode::kInvalidArgument,
          "the broker now reports a different recovery or data directory; run the command again",
          admin.Describe());
    }
    if (survey->settled) return survey;
    notice(writes);
    client::Pause(kLookAgain);
  }
  return std::unexpected(writes);
}

Result<std::vector<broker::Survey>> SurvivorPorts::Hold(const std::vector<BrokerId>& survivors,
                                                        Generation generation) {
  for (const BrokerId survivor : survivors) {
    fmt::print(stderr, "quarantining broker {}\n", survivor.value);
    KRONIKA_TRY(
        CallAdmin({found_.at(survivor), security_}, route::kHold, {generation}, kRecoveryStep));
  }
  std::vector<broker::Survey> out;
  for (const BrokerId survivor : survivors) {
    KRONIKA_ASSIGN(auto survey, SurveyWhenSettled(survivor, generation));
    out.push_back(std::move(survey));
  }
  return out;
}

Status SurvivorPorts::Begin(const std::vector<BrokerId>& survivors, const metadata::Image& first) {
  const std::string plan = broker::EncodeImage(first);
  for (const BrokerId survivor : survivors) {
    for (std::size_t at = 0; at < plan.size(); at += kPartBytes) {
      KRONIKA_TRY(CallAdmin({found_.at(survivor), security_}, route::kUploadPlan,
                            {at, plan.substr(at, kPartBytes)}, kRecoveryStep));
    }
  }
  for (const BrokerId survivor : survivors) {
    fmt::print(stderr, "starting recovery generation {} on broker {}\n", first.generation.value,
               survivor.value);
    KRONIKA_TRY(CallAdmin({found_.at(survivor), security_}, route::kBeginGeneration, {},
                          {kPatience, kRecoveryStep.code_of}));
  }
  return {};
}

}  // namespace kronika::cmd
