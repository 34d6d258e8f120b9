// See broker_target.h.
#include "cmd/kronika/cluster/broker_target.h"

#include <cstdint>
#include <cstdio>
#include <utility>

#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {

std::vector<Option> WithAdminOptions(std::vector<Option> options) {
  options.push_back(
      {.name = "--admin",
       .value = "HOST:PORT",
       .help =
           "Admin address of any live broker; defaults to KRONIKA_ADMIN, then the current profile. "
           "Unless ACLs are enforced, changes are accepted only from the broker's own host",
       .default_value = "127.0.0.1:9644"});
  options.push_back(kProfileOption);
  options.push_back(kCommandConfigOption);
  return options;
}

Result<AdminAccess> ReadAdmin(const Arguments& arguments) {
  auto admin = HostPort::Parse(arguments.Text("--admin"));
  if (!admin) return Fail(admin.error().code, admin.error().text, "--admin");
  KRONIKA_ASSIGN(auto security, ReadSecurity(arguments));
  return AdminAccess{std::move(*admin), std::move(security)};
}

Result<Target> ReadTarget(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto id, ReadNumber(arguments, "BROKER", {.first = 0, .last = INT32_MAX}));
  KRONIKA_ASSIGN(const auto admin, ReadAdmin(arguments));
  return Target{BrokerId{static_cast<std::int32_t>(id)}, std::to_string(id), admin};
}

Result<Uuid> ReadDirectory(const Arguments& arguments) {
  const std::string& text = arguments.Text("--uuid");
  if (auto directory = Uuid::Parse(text); directory && !directory->IsZero()) return *directory;
  return Fail(ErrorCode::kInvalidArgument,
              "'" + text + "' is not a UUID; use the directory id printed by `kronika format`",
              "--uuid");
}

int ChangeError(const Error& error) {
  if (!error.where.empty()) return OperationError(error);
  std::fprintf(stderr, "kronika: %s\n", error.text.c_str());
  return kExitError;
}

}  // namespace kronika::cmd
