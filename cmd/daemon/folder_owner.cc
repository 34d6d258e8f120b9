#include "cmd/daemon/folder_owner.h"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace kronika::cmd {

Status BecomeOwnerOf(const std::string& folder) {
  struct stat found{};
  if (::geteuid() != 0 || ::stat(folder.c_str(), &found) != 0 || found.st_uid == 0) return {};
  if (::setgroups(0, nullptr) != 0) return {};  // a container's root that may not change its user
  const auto failed = [&] {
    return Fail(
        ErrorCode::kIo,
        std::string("cannot switch from root to the directory's owner: ") + std::strerror(errno),
        folder);
  };
  // Root stays the saved user until the owner is known to reach the folder.
  const gid_t own_group = ::getegid();
  if (::setgid(found.st_gid) != 0 || ::setresuid(found.st_uid, found.st_uid, 0) != 0) {
    return failed();
  }
  const bool reached = ::access(folder.c_str(), W_OK | X_OK) == 0;
  const uid_t user = reached ? found.st_uid : 0;
  if (::setresuid(user, user, user) != 0 || (!reached && ::setgid(own_group) != 0)) return failed();
  return {};
}

}  // namespace kronika::cmd
