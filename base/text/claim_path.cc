// See claim_path.h.
#include "base/text/claim_path.h"

#include <optional>
#include <utility>

namespace kronika {
namespace {

// They belong to wildcards, filters, lists and placeholders such as Keycloak's ${client_id}.
constexpr std::string_view kReservedInClaimName = "*[](){}$,'\"";

// Takes the text before the first unescaped letter of `ends`. None: it has an unescaped letter of
// `reserved`, or a backslash at its end.
std::optional<std::string> TakeClaimName(std::string_view& text, std::string_view ends,
                                         std::string_view reserved) {
  std::string name;
  for (; !text.empty() && !ends.contains(text.front()); text.remove_prefix(1)) {
    if (reserved.contains(text.front())) return std::nullopt;
    if (text.front() == '\\') text.remove_prefix(1);
    if (text.empty()) return std::nullopt;
    name += text.front();
  }
  return name;
}

// ['NAME'] or ["NAME"]
std::optional<std::string> TakeQuotedClaimName(std::string_view& text) {
  if (!text.starts_with("['") && !text.starts_with("[\"")) return std::nullopt;
  const std::string end = {text[1], ']'};
  text.remove_prefix(2);
  auto name = TakeClaimName(text, end.substr(0, 1), "");
  if (!text.starts_with(end)) return std::nullopt;
  text.remove_prefix(end.size());
  return name;
}

std::optional<std::string> TakeBareClaimName(std::string_view& text) {
  auto name = TakeClaimName(text, ".[", kReservedInClaimName);
  if (name && (name->starts_with(' ') || name->ends_with(' '))) return std::nullopt;
  return name;
}

}  // namespace

Result<ClaimPath> ParseClaimPath(std::string_view text) {
  const auto refuse = [] {
    return Fail(
        ErrorCode::kInvalidArgument,
        "does not name one claim; write a path such as groups, realm_access.roles or "
        "$.resource_access['kafka.prod'].roles, without wildcards, filters or placeholders");
  };
  if (text.starts_with('/')) return refuse();  // a JSON pointer
  if (text.starts_with("$.") || text.starts_with("@.")) {
    text.remove_prefix(2);
  } else if (text.starts_with("$[") || text.starts_with("@[")) {
    text.remove_prefix(1);
  }
  if (text.ends_with("[*]")) text.remove_suffix(3);  // all entries of the list
  ClaimPath path;
  bool follows_bare = false;
  while (true) {
    const bool is_bare = !text.starts_with('[');
    auto name = is_bare ? TakeBareClaimName(text) : TakeQuotedClaimName(text);
    if (!name || name->empty()) return refuse();
    path.push_back({.name = std::move(*name), .may_join_previous = is_bare && follows_bare});
    follows_bare = is_bare;
    if (text.empty()) return path;
    if (text.starts_with('.')) {
      text.remove_prefix(1);
    } else if (!text.starts_with('[')) {
      return refuse();
    }
  }
}

}  // namespace kronika
