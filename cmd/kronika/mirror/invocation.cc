// See invocation.h.
#include "cmd/kronika/mirror/invocation.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstdio>

#include "cmd/cli/terminal/units.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::cmd::mirrors {
namespace {

Status CheckNameArgument(const Arguments& arguments, std::string_view option) {
  if (!arguments.Has(option)) return {};
  const std::string& name = arguments.Text(option);
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= 64 && name.front() != '.' &&
      std::ranges::all_of(name, allowed))
    return {};
  return Fail(ErrorCode::kInvalidArgument,
              "'" + name +
                  "' is not a valid name; use 1 to 64 letters, digits, '.', '_' and '-', "
                  "without a leading '.'",
              std::string(option));
}

}  // namespace

Result<Invocation> ReadInvocation(const Arguments& arguments) {
  for (const std::string_view option : {"NAME", "--source-profile", "--old-link"})
    KRONIKA_TRY(CheckNameArgument(arguments, option));
  KRONIKA_ASSIGN(auto access, ReadAdmin(arguments));
  KRONIKA_ASSIGN(const auto format, ParseFormat(arguments.Text("--format")));
  std::int64_t wait_ms = MirrorAdmin::kDefaultWait.count();
  if (arguments.Has("--wait-ms")) {
    KRONIKA_ASSIGN(wait_ms, ReadNumber(arguments, "--wait-ms", {.first = 1, .last = 600'000}));
  }
  return Invocation{.arguments = arguments,
                    .name = arguments.Text("NAME"),
                    .admin = MirrorAdmin(std::move(access), client::Milliseconds(wait_ms)),
                    .format = format,
                    .dry_run = arguments.Has("--dry-run")};
}

Result<metadata::MirrorLink> ReadLinkSettings(const Arguments& arguments) {
  metadata::MirrorLink link{
      .name = arguments.Text("NAME"),
      .source_cluster = arguments.Text("--source-cluster-id"),
      .profile = arguments.Text("--source-profile"),
      .topics = {arguments.List("--topic"), arguments.List("--exclude-topic")},
      .groups = {arguments.List("--group"), arguments.List("--exclude-group")},
      .copies_offsets = !arguments.Has("--no-offsets"),
      .copies_quotas = !arguments.Has("--no-quotas")};
  if (arguments.Has("--no-acls") && arguments.Has("--all-acls"))
    return Fail(ErrorCode::kInvalidArgument, "--all-acls and --no-acls exclude each other");
  if (!arguments.Has("--all-acls"))
    link.acls =
        arguments.Has("--no-acls") ? metadata::AclScope::kNone : metadata::AclScope::kMirrored;
  if (arguments.Has("--source-cluster-id") && link.source_cluster.empty())
    return Fail(ErrorCode::kInvalidArgument, "the value is empty", "--source-cluster-id");
  KRONIKA_ASSIGN(const auto addresses, ParseBrokers(arguments.Text("--source"), "--source"));
  for (const HostPort& address : addresses) link.bootstrap.push_back(address.Describe());
  KRONIKA_TRY(metadata::CompileMirrorFilter(link.topics));
  KRONIKA_TRY(metadata::CompileMirrorFilter(link.groups));
  if (arguments.Has("--rate")) {
    const std::string& text = arguments.Text("--rate");
    const auto rate = ParseWhole<std::int64_t>(ExpandUnits("bytes", text));
    if (!rate || *rate < 0)
      return Fail(ErrorCode::kInvalidArgument, "'" + text + "' is not a size such as 50MB",
                  "--rate");
    link.bytes_per_second = static_cast<std::uint64_t>(*rate);
  }
  if (arguments.Has("--replication-factor")) {
    KRONIKA_ASSIGN(const auto replicas,
                   ReadNumber(arguments, "--replication-factor", {.first = 1, .last = INT16_MAX}));
    link.replication_factor = static_cast<std::int16_t>(replicas);
  }
  return link;
}

kafka::JsonText BeginOutcome(const Invocation& call, bool changed) {
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "link", call.name);
  AddField(json, "dry_run", call.dry_run);
  AddField(json, "changed", changed);
  return json;
}

void PrintRefusals(const std::vector<std::string>& refusals) {
  std::fflush(stdout);
  for (const std::string& refusal : refusals) PrintMessage("refused: " + refusal);
}

}  // namespace kronika::cmd::mirrors
