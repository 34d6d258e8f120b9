// See config_edits.h.
#include "cmd/kronika/topic/config_edits.h"

#include <algorithm>
#include <string>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/units.h"
#include "metadata/configs/topic_policy.h"

namespace kronika::cmd {
namespace {

// Any name is valid for a policy, so the brokers accept the removal of a mistyped one.
Status CheckResetPoliciesExist(client::Cluster& cluster, const client::ConfigOwner& owner,
                               const std::vector<client::ConfigEdit>& edits) {
  if (owner.kind != client::ConfigOwner::Kind::kAllBrokers) return {};
  for (const client::ConfigEdit& edit : edits) {
    if (edit.value || !edit.name.starts_with(metadata::kTopicPolicyPrefix)) continue;
    KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, owner));
    if (std::ranges::count(configs, edit.name, &client::ConfigInfo::name) > 0) continue;
    return Fail(
        ErrorCode::kNotFound,
        "there is no such policy, so nothing was changed; `kronika config list` shows the policies",
        edit.name);
  }
  return {};
}

}  // namespace

Result<std::vector<client::ConfigEdit>> ReadConfigEdits(const Arguments& arguments,
                                                        std::string_view pairs) {
  std::vector<client::ConfigEdit> out;
  const auto add = [&](client::ConfigEdit edit) -> Status {
    if (std::ranges::find(out, edit.name, &client::ConfigEdit::name) != out.end())
      return Fail(ErrorCode::kInvalidArgument, "'" + edit.name + "' is given twice");
    out.push_back(std::move(edit));
    return {};
  };
  for (const auto& config : arguments.List(pairs)) {
    KRONIKA_ASSIGN(auto pair, SplitPair(config, '='));
    KRONIKA_TRY(add({pair.first, ExpandUnits(pair.first, pair.second)}));
  }
  for (const auto& name : arguments.List("--reset")) KRONIKA_TRY(add({name, std::nullopt}));
  if (!out.empty()) return out;
  const std::string given =
      pairs.starts_with('-') ? std::string(pairs) + " KEY=VALUE" : "KEY=VALUE";
  return Fail(ErrorCode::kInvalidArgument, "specify " + given + ", or --reset KEY for its default");
}

std::optional<int> ApplyConfigEdits(client::Cluster& cluster, const Arguments& arguments,
                                    const client::ConfigOwner& owner,
                                    const std::vector<client::ConfigEdit>& edits) {
  const bool dry_run = arguments.Has("--dry-run");
  if (const Status known = CheckResetPoliciesExist(cluster, owner, edits); !known)
    return OperationError(known.error());
  if (auto altered = client::AlterConfigs(cluster, owner, edits, dry_run); !altered)
    return OperationError(altered.error());
  if (!dry_run) return std::nullopt;
  Table table({{"OF", "of"}, {"KEY", "key"}, {"RESULT", "result"}});
  for (const auto& edit : edits) table.Add({owner.Name(), edit.name, "not changed"});
  PrintOutcome(ParseFormat(arguments.Text("--format")).value_or(Format::kTable),
               "the change is valid; nothing was changed", table);
  return kExitOk;
}

}  // namespace kronika::cmd
