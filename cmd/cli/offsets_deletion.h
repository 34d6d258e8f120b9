// The question before `__consumer_offsets` is deleted, which no grace can undo.
//
// Main thread.
#pragma once

#include <string_view>

namespace kronika::cmd {

// Whether the deletion of `topic` goes on. For the offsets topic it says on standard error what is
// lost; on a terminal it then asks, unless `confirmed`. Any other topic is deleted without a word.
bool ConfirmDeletion(std::string_view topic, bool confirmed);

}  // namespace kronika::cmd
