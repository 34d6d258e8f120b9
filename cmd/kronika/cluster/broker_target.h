// What the `kronika broker` commands share: which broker they are about, and telling it to the
// admin port of a live one. Main thread; blocks as admin_port.h does.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/net/host_port.h"
#include "base/result.h"
#include "cmd/cli/command.h"
#include "cmd/client/net/security.h"
#include "cmd/kronika/cluster/report_format.h"

namespace kronika::cmd {

struct AdminAccess {
  HostPort address;
  client::Security security;
};

struct Target {
  std::string broker;
  AdminAccess admin;
};

// `options`, then --admin, --profile and --command-config.
std::vector<Option> WithAdminOptions(std::vector<Option> options);

// --admin and --command-config.
Result<AdminAccess> ReadAdmin(const Arguments& arguments);
// BROKER and --admin.
Result<Target> ReadTarget(const Arguments& arguments);
// --uuid.
Result<Uuid> ReadDirectory(const Arguments& arguments);

// The answer to POST /v1/brokers/BROKER/`what`; else the exit code, and people were told why.
std::expected<std::string, int> Post(const Target& target, std::string_view what,
                                     ReportFormat format = kOkReport);

}  // namespace kronika::cmd
