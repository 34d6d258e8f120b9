// `kronika cluster check`: every broker reads its replicas against their sums and compares them
// with its peers', now. With --held, a broker that speaks to no other is compared with the cluster.
//
// Main thread. The lines of the admin port are in docs/operate/check.md.
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "base/plural.h"
#include "broker/scrub/messages.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/held_comparison.h"

namespace kronika::cmd {
namespace {

constexpr auto kAskAgainMax = std::chrono::milliseconds(500);
// A broker whose link was down for a moment is still at work.
constexpr auto kUnreachedMax = std::chrono::seconds(10);

// A line of an unknown kind might be a finding, so none is admitted.
constexpr LineFormat kCheckReport[] = {
    {"check", R"(\d+)", true},
    {"running|done", R"(\d+ \d+ \d+ \d+ \d+)"},
    {"unreached", R"(\d+ .*)"},
    {"differs|damaged|repaired|not-compared", R"(\d+ -?\d+ .* -?\d+ -?\d+ .*)"}};

// What all brokers say of a check at one moment.
struct CheckState {
  std::string id;
  std::uint64_t brokers = 0;
  std::uint64_t running = 0;
  std::uint64_t replicas_done = 0;
  std::uint64_t replicas = 0;
  std::uint64_t bytes_read = 0;
  std::uint64_t left_out = 0;
  std::map<std::string, std::uint64_t> counts;  // of the findings, by kind
  Table findings{{{"FINDING", "finding"},
                  {"TOPIC", "topic"},
                  {"PARTITION", "partition", CellKind::kNumber},
                  {"OFFSET", "offset", CellKind::kNumber},
                  {"BROKER", "broker", CellKind::kNumber},
                  {"PEER", "peer", CellKind::kNumber},
                  {"DETAIL", "detail"}}};

  std::uint64_t count(const std::string& kind) const {
    return counts.contains(kind) ? counts.at(kind) : 0;
  }
};

void TakeLine(const std::string& line, CheckState& state) {
  std::istringstream words(line);
  const auto number = [&] {
    std::int64_t value = -1;
    words >> value;
    return value;
  };
  const auto cell = [&] {
    const std::int64_t value = number();
    return value < 0 ? "" : std::to_string(value);
  };
  std::string kind;
  words >> kind;
  if (kind == "check") return void(words >> state.id);
  const std::string broker = cell();
  if (kind == "running" || kind == "done") {
    ++state.brokers;
    state.running += kind == "running" ? 1 : 0;
    for (std::uint64_t* sum :
         {&state.replicas_done, &state.replicas, &state.bytes_read, &state.left_out})
      *sum += static_cast<std::uint64_t>(std::max<std::int64_t>(number(), 0));
    return;
  }
  std::string peer, topic, partition, offset, text;
  if (kind != "unreached") {
    peer = cell();
    words >> topic;
    partition = cell();
    offset = cell();
  }
  std::getline(words >> std::ws, text);
  ++state.counts[kind];
  state.findings.Add({kind, topic, partition, offset, broker, peer, text});
}

Result<CheckState> AskState(const AdminAccess& admin, std::string_view request,
                            std::string_view body = {}) {
  KRONIKA_ASSIGN(const auto answer,
                 AskAdminPort(admin.address, request, admin.security, {.body = body}));
  if (answer.status != 200) {
    const bool earlier = answer.status == 404 || answer.status == 405;
    const std::string why = answer.FirstLine();
    if (answer.status == 410) return Fail(ErrorCode::kNotFound, why, std::string(body));
    return Fail(ErrorCode::kUnavailable,
                earlier
                    ? "this broker runs an earlier release, which cannot check replicas: upgrade it"
                    : why,
                admin.address.Describe());
  }
  KRONIKA_TRY(CheckReportFormat(answer.body, kCheckReport, admin.address));
  CheckState state;
  std::istringstream lines(answer.body);
  for (std::string line; std::getline(lines, line);) TakeLine(line, state);
  if (state.brokers + state.count("unreached") == 0)
    return BadReport("names no broker", admin.address);
  return state;
}

Result<CheckState> Follow(const AdminAccess& admin, CheckState state) {
  const std::uint64_t brokers = state.brokers;
  Progress progress;
  client::Moment all_answered = client::Now();
  for (client::Milliseconds pause{10};
       state.running > 0 ||
       (state.brokers < brokers && client::Now() - all_answered < kUnreachedMax);
       pause = std::min<client::Milliseconds>(pause * 2, kAskAgainMax)) {
    if (progress.due()) {
      progress.Show({{"replicas_done", std::to_string(state.replicas_done)},
                     {"replicas", std::to_string(state.replicas)},
                     {"bytes_read", std::to_string(state.bytes_read)}});
    }
    client::Pause(pause);
    KRONIKA_ASSIGN(state, AskState(admin, "GET /v1/check/" + state.id));
    if (state.brokers >= brokers) all_answered = client::Now();
  }
  progress.Finish();
  return state;
}

int Conclude(const CheckState& state, Format format) {
  if (!state.findings.empty() || !ForPeople(format)) Print(format, state.findings);
  const bool wrong = state.count("differs") + state.count("damaged") > 0;
  const bool whole = state.count("not-compared") + state.count("unreached") == 0;
  std::string_view verdict = "all replicas match, and none is corrupt";
  if (state.count("repaired") > 0) verdict = "all replicas match, and all corruption was repaired";
  if (!whole) verdict = "some replicas could not be checked, for the reasons listed";
  if (wrong) verdict = "some replicas differ or are corrupt; see docs/operate/check.md";
  std::string summary =
      fmt::format("{} on {}, {} bytes read: {}", Plural(state.replicas_done, "replica"),
                  Plural(state.brokers, "broker"), state.bytes_read, verdict);
  if (state.left_out > 0)
    summary += fmt::format(". {} not shown", Plural(state.left_out, "more finding"));
  ForPeople(format) ? PrintLine(summary) : PrintMessage(summary);
  if (wrong) return kExitUnhealthy;
  return whole ? kExitOk : kExitError;
}

int CheckHeld(const Arguments& arguments, const AdminAccess& admin, Format format) {
  const auto held = ParseAddresses(arguments.Text("--held"), "--held");
  if (!held) return UsageError(held.error());
  if (held->size() > 1) return UsageError({ErrorCode::kInvalidArgument, "one broker", "--held"});
  const auto rows = CompareHeld(admin, held->front(), arguments.Text("TOPIC"));
  if (!rows) return OperationError(rows.error());
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"DIFFERS FROM", "differs_from", CellKind::kNumber},
               {"HELD END", "held_end_offset", CellKind::kNumber},
               {"DETAIL", "detail"}});
  bool differs = false;
  for (const HeldPartition& row : *rows) {
    differs = differs || row.differs_from >= 0;
    table.Add({row.topic, std::to_string(row.partition),
               row.differs_from >= 0 ? std::to_string(row.differs_from) : "",
               std::to_string(row.end_offset), row.text});
  }
  if (table.empty()) {
    PrintOutcome(format, "the cluster has every record of the quarantined broker", table);
    return kExitOk;
  }
  Print(format, table);
  return differs ? kExitUnhealthy : kExitError;
}

int CheckCluster(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  if (arguments.Has("TOPIC") && arguments.Text("TOPIC").empty())
    return UsageError({ErrorCode::kInvalidArgument, "the name is empty", "TOPIC"});
  const auto rate = arguments.Has("--rate")
                        ? ReadNumber(arguments, "--rate", {.first = broker::kScrubRateMin})
                        : 0;
  if (!rate) return UsageError(rate.error());
  if (arguments.Has("--held")) return CheckHeld(arguments, *admin, *format);
  auto state =
      AskState(*admin, fmt::format("POST /v1/check?rate={}", *rate), arguments.Text("TOPIC"));
  if (state) state = Follow(*admin, std::move(*state));
  return state ? Conclude(*state, *format) : OperationError(state.error());
}

}  // namespace

CommandList CheckCommands() {
  return {{.noun = "cluster",
           .verb = "check",
           .help = "Verify the checksums of all replicas and compare them; exit code 10 if one is "
                   "corrupt or differs",
           .options = WithAdminOptions(
               {{.name = "TOPIC", .value = "TOPIC", .help = "Check only this topic"},
                {.name = "--rate",
                 .value = "BYTES",
                 .help = "Maximum bytes read per second by each broker, at least 1048576; "
                         "unlimited by default"},
                {.name = "--held",
                 .value = "HOST:PORT",
                 .help = "Admin address of a quarantined (held) broker: list the records that it "
                         "has and the cluster lacks"},
                kFormatOption}),
           .run = &CheckCluster}};
}

}  // namespace kronika::cmd
