// See jaas.h. Quotes, escapes and comments are those of Java's StreamTokenizer, which Kafka uses.
#include "config/jaas.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "config/parts.h"

namespace kronika::config {
namespace {

void SkipBlanks(std::string_view& text) {
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (!text.starts_with("/*") && !text.starts_with("//")) return;
    const std::string_view closing = text[1] == '*' ? "*/" : "\n";
    const auto end = text.find(closing, 2);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + closing.size());
  }
}

bool TakeSign(std::string_view& text, char sign) {
  SkipBlanks(text);
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

// One letter of a quoted text, which is not empty.
char TakeLetter(std::string_view& text) {
  char letter = text.front();
  text.remove_prefix(1);
  if (letter != '\\' || text.empty()) return letter;
  letter = text.front();
  const std::string digits(text.substr(0, letter <= '3' ? 3 : 2));
  unsigned octal = 0;
  const auto taken =
      std::from_chars(digits.data(), digits.data() + digits.size(), octal, 8).ptr - digits.data();
  text.remove_prefix(taken > 0 ? static_cast<std::size_t>(taken) : 1);
  if (taken > 0) return static_cast<char>(octal);
  constexpr std::string_view kNamed = "abfnrtv", kMeant = "\a\b\f\n\r\t\v";
  return kNamed.contains(letter) ? kMeant[kNamed.find(letter)] : letter;
}

std::optional<std::string> TakeWord(std::string_view& text) {
  for (const char quote : {'"', '\''}) {
    if (!TakeSign(text, quote)) continue;
    std::string out;
    while (!text.empty() && text.front() != quote) out += TakeLetter(text);
    if (!TakeSign(text, quote)) return std::nullopt;
    return out;
  }
  std::string out(text.substr(0, text.find_first_of(" \t\r\n=;\"'")));
  text.remove_prefix(out.size());
  const bool typographic_quote = out.starts_with("\xE2\x80");
  if (out.empty() || typographic_quote) return std::nullopt;
  return out;
}

std::unexpected<Error> Malformed() {
  return Fail(ErrorCode::kInvalidArgument,
              "sasl.jaas.config must read `MODULE required username=\"...\" password=\"...\";`, "
              "with straight quotes and plain spaces, and with a backslash at the end of each line "
              "but the last");
}

}  // namespace

Result<Properties> ParseJaas(std::string_view text) {
  const auto module_name = TakeWord(text);
  const auto control_flag = TakeWord(text);
  if (!module_name || !control_flag) return Malformed();
  Properties out;
  while (!TakeSign(text, ';') && !text.empty()) {
    const auto name = TakeWord(text);
    if (!name || !TakeSign(text, '=')) return Malformed();
    const auto value = TakeWord(text);
    if (!value) return Malformed();
    out[*name] = *value;
  }
  SkipBlanks(text);
  if (!text.empty()) return Malformed();
  return out;
}

Result<KerberosJaas> ParseKerberosJaas(std::string_view text) {
  Properties options = ParseJaas(text).value_or(Properties());
  const auto is_on = [&options](const char* name) { return InCapitals(options[name]) == "TRUE"; };
  KerberosJaas out{.principal = options["principal"] == "*" ? "" : options["principal"],
                   .keytab = is_on("useKeyTab") ? options["keyTab"] : "",
                   .ticket_cache = is_on("useTicketCache") ? options["ticketCache"] : "",
                   .service_name = options["serviceName"]};
  if (InCapitals(out.keytab).starts_with("FILE:")) out.keytab.erase(0, 5);
  if (!out.keytab.empty() || is_on("useTicketCache")) return out;
  return Fail(ErrorCode::kInvalidArgument,
              "for GSSAPI, sasl.jaas.config must read "
              "`com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true "
              "keyTab=\"...\" principal=\"...\";`, or for a client have useTicketCache=true");
}

}  // namespace kronika::config
