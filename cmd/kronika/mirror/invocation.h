// The checked arguments of a `kronika mirror` command, and the commands that take them.
//
// Main thread. A command returns its exit code, or an error for exit code 1.
#pragma once

#include <string>

#include "cmd/cli/client_arguments.h"
#include "cmd/kronika/mirror/mirror_admin.h"

namespace kronika::cmd::mirrors {

struct Invocation {
  const Arguments& arguments;
  std::string name;  // of the link; only `status` may have none
  MirrorAdmin admin;
  Format format = Format::kTable;
  bool dry_run = false;
};

// The errors of these two are usage errors.
Result<Invocation> ReadInvocation(const Arguments& arguments);
Result<metadata::MirrorLink> ReadLinkSettings(const Arguments& arguments);

Result<int> CreateLink(const Invocation& call);
Result<int> PauseLink(const Invocation& call);
Result<int> ResumeLink(const Invocation& call);
Result<int> DeleteLink(const Invocation& call);
Result<int> ShowLinks(const Invocation& call);
Result<int> VerifyLink(const Invocation& call);
Result<int> PromoteLink(const Invocation& call);
Result<int> FailOverLink(const Invocation& call);
Result<int> ReverseLink(const Invocation& call);
Result<int> SwitchLink(const Invocation& call);
Result<int> CancelSwitch(const Invocation& call);

// Opens a JSON object with `link`, `dry_run` and `changed`.
kafka::JsonText BeginOutcome(const Invocation& call, bool changed);
// On the standard error, whatever the format.
void PrintRefusals(const std::vector<std::string>& refusals);

}  // namespace kronika::cmd::mirrors
