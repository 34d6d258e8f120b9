// What the `kronika broker` commands share: the broker that they are about, and the admin port
// that they ask. Main thread.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/net/host_port.h"
#include "base/result.h"
#include "client/net/security.h"
#include "cmd/cli/command.h"
#include "cmd/kronika/admin/admin_api.h"

namespace kronika::cmd {

struct Target {
  BrokerId id;
  std::string broker;  // the id as text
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

// Prints why a change failed, and gives the exit code. The broker's reasons may have several lines.
int ChangeError(const Error& error);

}  // namespace kronika::cmd
