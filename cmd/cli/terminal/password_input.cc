// See password_input.h.
#include "cmd/cli/terminal/password_input.h"

#include <openssl/ui.h>
#include <unistd.h>

#include <algorithm>

#include "base/disk/read_file.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kPasswordBytesMax = 1024;

// What is refused here could not be written into every client's config.
Result<Secret> Checked(std::string_view text) {
  const auto refuse = [](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, "the password " + why);
  };
  if (text.empty()) return refuse("is empty");
  if (std::ranges::any_of(text, [](unsigned char letter) { return letter < ' '; }))
    return refuse("must be one line of UTF-8 without control characters");
  if (text.starts_with(' ') || text.ends_with(' ')) return refuse("begins or ends with a space");
  if (text.size() > kPasswordBytesMax)
    return refuse("is longer than " + std::to_string(kPasswordBytesMax) + " bytes");
  return Secret(text);
}

}  // namespace

Result<Secret> ReadPassword(const std::string& path) {
  if (path == "-" && isatty(STDIN_FILENO) == 1) return AskPassword();
  const Result<std::string> read = path == "-" ? ReadStandardInput() : ReadTextFile(path);
  // The path is not repeated: it may be the password, given by mistake.
  if (!read) return Fail(read.error().code, read.error().text, "--password-file");
  std::string_view text = *read;
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  return Checked(text);
}

Result<Secret> AskPassword() {
  if (isatty(STDIN_FILENO) != 1)
    return Fail(ErrorCode::kInvalidArgument,
                "cannot prompt without a terminal; use `--password-file -` to read from a pipe");
  const auto ask = [](const char* prompt) -> Result<Secret> {
    char typed[kPasswordBytesMax + 2] = "";
    if (UI_UTIL_read_pw_string(typed, sizeof typed - 1, prompt, /*verify=*/0) == 0)
      return Checked(typed);
    return Fail(ErrorCode::kInvalidArgument, "no password was typed; nothing was changed");
  };
  auto first = ask("New password: ");
  if (!first || ask("Again: ").value_or(Secret()) == *first) return first;
  return Fail(ErrorCode::kInvalidArgument, "the two passwords differ; nothing was changed");
}

}  // namespace kronika::cmd
