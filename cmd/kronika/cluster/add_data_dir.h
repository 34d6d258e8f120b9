// `kronika format --add-data-dir`: the explicit step that gives a broker a further data directory
// which it would not take by itself.
//
// Main thread, before other threads exist. It writes only to that directory, so the broker may run.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "config/options.h"

namespace kronika::cmd {

// Returns the lines to print. Repeating it is success, and changes nothing.
Result<std::vector<std::string>> AddDataDir(const config::Options& options,
                                            const std::string& given_path);

}  // namespace kronika::cmd
