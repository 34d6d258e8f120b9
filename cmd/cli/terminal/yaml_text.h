// YAML made from the JSON that commands write, so that both formats always have the same fields.
//
// Any thread. Every string is quoted: no reader takes "no" or "1e3" for anything but text.
#pragma once

#include <string>
#include <string_view>

namespace kronika::cmd {

// `json` is this program's own. Bytes that are not UTF-8 become question marks. No line end.
std::string JsonToYaml(std::string_view json);

}  // namespace kronika::cmd
