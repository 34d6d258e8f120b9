// Text that others chose, such as the id of a group, in a form that cannot steer a terminal.
//
// Pure. Control characters are C0, DEL, C1, Unicode's separators of lines and paragraphs, and the
// marks that override the direction of writing.
#pragma once

#include <string>
#include <string_view>

namespace kronika::cmd {

// Each byte of a control character, and each that is no part of UTF-8, becomes \xNN.
std::string Printable(std::string_view text);
// The same, but line feeds and tabs stay.
std::string PrintableLines(std::string_view text);
// Of JSON on one line: control characters become \uNNNN, and bytes that are no UTF-8 become '?'.
std::string PrintableJson(std::string_view json);

}  // namespace kronika::cmd
