// See first_administrator.h.
#include "cmd/kronika/cluster/first_administrator.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdio>

#include "base/descriptor.h"
#include "cmd/cli/small_files.h"

namespace kronika::cmd {
namespace {

// 142 bits: the verifier in a founding text is of no use for guessing.
constexpr std::size_t kPasswordLetters = 24;

Status WritePassword(const std::string& path, const Secret& password) {
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid() && errno == EEXIST)
    return Fail(ErrorCode::kAlreadyExists,
                "the file exists and may contain another cluster's password, so it is not "
                "overwritten: specify a new file",
                path);
  if (!file.valid()) return FileFailure(path);
  const std::string line = std::string(password.Reveal()) + "\n";
  if (write(file.get(), line.data(), line.size()) == std::ssize(line) && fsync(file.get()) == 0)
    return {};
  auto failure = FileFailure(path);
  unlink(path.c_str());
  return failure;
}

}  // namespace

std::vector<Option> FirstAdministratorOptions() {
  return {
      {.name = "--administrator",
       .value = "NAME",
       .help = "With --brokers: the first user, who has all permissions (default: admin)"},
      {.name = "--password-to",
       .value = "FILE",
       .help =
           "With --brokers: write that user's password to this new file instead of standard error"},
      {.name = "--rights",
       .value = "off|report|enforce",
       .help = "With --brokers: the initial authorization mode (default: off)"}};
}

Result<metadata::FoundingAccess> MakeFirstAdministrator(const Arguments& arguments) {
  const auto rights =
      metadata::ParseRightsMode(arguments.Has("--rights") ? arguments.Text("--rights") : "off");
  if (!rights)
    return Fail(ErrorCode::kInvalidArgument, "--rights: expected off, report or enforce");
  const std::string name =
      arguments.Has("--administrator") ? arguments.Text("--administrator") : "admin";
  const Secret password(RandomLettersAndDigits(kPasswordLetters));
  auto verifiers = metadata::NewAdministrator(name, password);
  if (!verifiers)
    return Fail(ErrorCode::kInvalidArgument, "--administrator: " + verifiers.error().text);
  if (arguments.Has("--password-to")) {
    KRONIKA_TRY(WritePassword(arguments.Text("--password-to"), password));
  } else {
    std::fprintf(stderr,
                 "kronika: the password of user %s is %s\nkronika: save it now: this user has all "
                 "permissions, and the password is not shown again\n",
                 name.c_str(), std::string(password.Reveal()).c_str());
  }
  return metadata::FoundingAccess{.administrators = std::move(*verifiers), .rights = *rights};
}

}  // namespace kronika::cmd
