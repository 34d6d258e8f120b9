// SurvivorPorts: the steps of a recovery, taken at the admin ports of the brokers that are left.
//
// Main thread; blocks, and tells its progress on the standard error stream.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/net/host_port.h"
#include "broker/recovery/survey.h"
#include "client/net/security.h"

namespace kronika::cmd {

class SurvivorPorts {
 public:
  SurvivorPorts(std::vector<HostPort> addresses, client::Security security)
      : addresses_(std::move(addresses)), security_(std::move(security)) {}

  // Of all that can be reached; at least one. One that is reached and does not tell is an error:
  // its broker would be given up although it is there.
  Result<std::vector<broker::Survey>> SurveyAll();
  // "HOST:PORT: why" of the others.
  const std::vector<std::string>& unreached() const { return unreached_; }

  // Of brokers that SurveyAll() found. Their surveys, once they stand still.
  Result<std::vector<broker::Survey>> Hold(const std::vector<BrokerId>& survivors,
                                           Generation generation);
  Status Begin(const std::vector<BrokerId>& survivors, const metadata::Image& first);

 private:
  Result<broker::Survey> SurveyAt(const HostPort& admin) const;
  Result<broker::Survey> SurveyWhenSettled(BrokerId survivor, Generation generation) const;

  const std::vector<HostPort> addresses_;
  const client::Security security_;
  std::map<BrokerId, HostPort> found_;
  std::vector<std::string> unreached_;
};

}  // namespace kronika::cmd
