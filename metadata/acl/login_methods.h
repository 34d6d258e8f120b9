// LoginMethods: how clients can log in on the Kafka listeners of one broker, as its node
// configuration file says.
//
// A plain value; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/crypto/scram.h"

namespace kronika::metadata {

struct LoginMethods {
  std::set<ScramMechanism> passwords = {};  // a stored password of these is accepted
  // Certificates, Kerberos tickets or OAuth tokens. The cluster cannot know who holds one.
  bool external = false;
  bool anonymous = false;
  bool token_groups = false;                  // an OAuth token can name user groups
  std::vector<std::string> super_users = {};  // "User:NAME"
};

}  // namespace kronika::metadata
