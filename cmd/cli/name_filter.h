// The topics or consumer groups that a user named, one by one or with -r by regular expressions.
//
// Main thread. An expression has RE2's syntax and has to match the whole name.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

inline constexpr Option kRegexOption{
    .name = "--regex",
    .short_name = "-r",
    .help = "Treat names as regular expressions that must match the whole name"};

using NameFilter = std::function<bool(const std::string& name)>;

// Of what was given for `option`; if nothing was, every name passes. kInvalidArgument.
Result<NameFilter> ReadNameFilter(const Arguments& arguments, std::string_view option);

}  // namespace kronika::cmd
