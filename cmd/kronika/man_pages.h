// Man pages, made from the table of commands that also yields `--help`: kronika(1), and a page such
// as kronika-topic(1) for each first word. `cmake --install` runs `kronika __man DIRECTORY`.
//
// Main thread.
#pragma once

#include <string>
#include <string_view>

#include "cmd/cli/command.h"

namespace kronika::cmd {

inline constexpr std::string_view kManPagesWord = "__man";

// Writes the pages into an existing directory, and returns the exit code.
int WriteManPages(const CommandList& commands, const std::string& directory);

}  // namespace kronika::cmd
