// The files of the page, which bundle.cmake puts into the program. Any thread.
#pragma once

#include <optional>
#include <string_view>

namespace kronika::web {

// The content of "index.html", "console.js", ...
std::optional<std::string_view> PageFile(std::string_view name);
// The cause and the way out if the program was built without the page; otherwise empty.
std::string_view WhyNoPage();

}  // namespace kronika::web
