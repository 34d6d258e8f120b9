// The addresses behind host names, and which of them are this machine's.
//
// Any thread. The calls may wait for DNS, so they do not belong on a loop.
#pragma once

#include <string>
#include <vector>

namespace kronika {

// In numeric form; empty if the name is unknown.
std::vector<std::string> AddressesOf(const std::string& host);
// Whether `host` has a loopback address, or one of this machine's interfaces.
bool IsThisMachine(const std::string& host);
// The host name, and its fully qualified form if there is one.
std::vector<std::string> OwnHostNames();

}  // namespace kronika
