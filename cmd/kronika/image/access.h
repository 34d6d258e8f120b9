// The users and the authorizer of a vendor's container. Kafka reads them at every start; Kronika
// stores them in the cluster once, when it is bootstrapped. Pure.
#pragma once

#include "cmd/kronika/image/settings.h"
#include "metadata/identity/identity.h"

namespace kronika::cmd::container {

struct InitialAccess {
  config::Properties passwords;  // by user
  bool enforces_acls = false;
};

// From JAAS properties, a JAAS file, Bitnami's lists, and `kafka-storage format --add-scram`.
InitialAccess TakeAccess(Settings& settings, const Surroundings& surroundings);
// kInvalidArgument if the settings have changed since the bootstrap, which would otherwise leave a
// replaced password valid, or a new authorizer off, without notice.
Status CheckAccessUnchanged(const InitialAccess& wanted, const metadata::Identity& identity);

}  // namespace kronika::cmd::container
