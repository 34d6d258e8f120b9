// See acl_words.h.
#include "cmd/cli/acl_words.h"

#include <cctype>
#include <utility>

namespace kronika::cmd {
namespace {

using metadata::Operation;
using metadata::ResourceType;
using enum metadata::Operation;

std::string LettersOf(std::string_view text) {
  std::string out;
  for (const unsigned char letter : text) {
    if (letter != '_' && letter != '-' && letter != ' ')
      out += static_cast<char>(std::tolower(letter));
  }
  return out;
}

}  // namespace

std::optional<Operation> ParseOperation(std::string_view text) {
  for (auto number = std::to_underlying(kAll); Operation{number} <= kTwoPhaseCommit; ++number) {
    if (LettersOf(NameOf(Operation{number})) == LettersOf(text)) return Operation{number};
  }
  return std::nullopt;
}

Operations OperationsOfRoles(const Arguments& arguments, ResourceType type) {
  Operations out;
  if (arguments.Has("--producer")) {
    if (type == ResourceType::kTopic) out.insert({kWrite, kDescribe, kCreate});
    if (type == ResourceType::kTransactionalId) out.insert({kWrite, kDescribe});
  }
  if (arguments.Has("--consumer")) {
    if (type == ResourceType::kTopic) out.insert({kRead, kDescribe});
    if (type == ResourceType::kGroup) out.insert(kRead);
  }
  return out;
}

}  // namespace kronika::cmd
