// What each of the mirror's services needs of the broker. The references outlive the services.
#pragma once

#include <string>

#include "base/log.h"

namespace kronika::broker {
class Broker;
}  // namespace kronika::broker

namespace kronika::mirror {

struct ServiceParts {
  broker::Broker& broker;
  Log& log;
  std::string profiles_dir;
};

}  // namespace kronika::mirror
