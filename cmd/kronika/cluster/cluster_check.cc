// `kronika cluster check`: every broker reads its replicas against their sums and compares them
// with its peers', now. With --held, a broker that speaks to no other is compared with the cluster.
//
// Main thread.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/plural.h"
#include "broker/scrub/messages.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/kronika/cluster/held_comparison.h"

namespace kronika::cmd {
namespace {

constexpr auto kAskAgainMax = std::chrono::milliseconds(500);
// A broker whose link was down for a moment is still at work.
constexpr auto kUnreachedMax = std::chrono::seconds(10);

constexpr std::string_view kFindingKinds[] = {"differs", "damaged", "repaired", "not-compared"};

// What all brokers say of a check at one moment.
struct CheckState {
  std::uint64_t id = 0;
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

void AddBrokerCheck(const api::BrokerCheck& check, CheckState& state) {
  const auto cell = [](std::int64_t value) { return value < 0 ? "" : std::to_string(value); };
  const std::string broker = cell(check.broker.value);
  if (check.unreached) {
    ++state.counts["unreached"];
    return state.findings.Add({"unreached", "", "", "", broker, "", *check.unreached});
  }
  ++state.brokers;
  state.running += check.done ? 0 : 1;
  state.replicas_done += check.replicas_done;
  state.replicas += check.replicas;
  state.bytes_read += check.bytes_read;
  state.left_out += check.findings_left_out;
  for (const api::CheckFinding& each : check.findings) {
    ++state.counts[each.kind];
    state.findings.Add({each.kind, each.topic, cell(each.partition), cell(each.offset), broker,
                        cell(each.peer.value), each.detail});
  }
}

Result<CheckState> StateOf(const Result<api::ReplicaCheck>& check, const HostPort& admin) {
  if (!check) return std::unexpected(check.error());
  const auto id = ParseWhole<std::uint64_t>(check->id);
  if (!id || check->brokers.empty()) return BadReport("names no broker", admin);
  CheckState state{.id = *id};
  for (const api::BrokerCheck& each : check->brokers) AddBrokerCheck(each, state);
  // A finding of an unknown kind might be a corruption.
  for (const auto& [kind, count] : state.counts) {
    if (kind != "unreached" && !std::ranges::contains(kFindingKinds, kind))
      return BadReport("has the unknown finding '" + kind + "'", admin);
  }
  return state;
}

Result<CheckState> Follow(const AdminAccess& admin, CheckState state) {
  const std::uint64_t brokers = state.brokers;
  Progress progress;
  const client::Moment began = client::Now();
  client::Moment all_answered = began;
  for (client::Milliseconds pause{10};
       state.running > 0 ||
       (state.brokers < brokers && client::Now() - all_answered < kUnreachedMax);
       pause = std::min<client::Milliseconds>(pause * 2, kAskAgainMax)) {
    if (progress.due()) {
      Pace pace;  // anew each time, because the total grows as brokers join the check
      pace.Note(static_cast<std::int64_t>(state.replicas), began);
      pace.Note(static_cast<std::int64_t>(state.replicas - state.replicas_done), client::Now());
      progress.Show({{"replicas_done", std::to_string(state.replicas_done)},
                     {"replicas", std::to_string(state.replicas)},
                     {"bytes_read", std::to_string(state.bytes_read)}},
                    pace);
    }
    client::Pause(pause);
    KRONIKA_ASSIGN(state, StateOf(CallAdmin(admin, route::kCheck, {state.id}), admin.address));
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
  const std::string& topic = arguments.Text("TOPIC");
  auto begun = CallAdmin(*admin, route::kBeginCheck, {topic, static_cast<std::uint64_t>(*rate)},
                         {.code_of = [](int status) {
                           return status == 410 ? ErrorCode::kNotFound : ErrorCode::kUnavailable;
                         }});
  if (!begun && begun.error().code == ErrorCode::kNotFound) begun.error().where = topic;
  auto state = StateOf(begun, admin->address);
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
