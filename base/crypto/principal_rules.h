// PrincipalRules: from the subject of a client's certificate to its principal.
//
//   RULE:^CN=(.*?),OU=Apps.*$/$1/L,DEFAULT      CN=Shop,OU=Apps,O=Example  ──▶  User:shop
//
// A value that any thread may use. The first rule whose pattern matches the whole subject decides.
// Source: Kafka's ssl.principal.mapping.rules (KIP-371). Patterns are RE2's, for linear time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika {

class PrincipalRules {
 public:
  PrincipalRules() = default;  // DEFAULT: the subject as it is
  // kInvalidArgument, with the rule and its fault.
  static Result<PrincipalRules> Parse(std::string_view text);

  // "User:NAME". kNotFound: no rule matches, or the name is empty.
  Result<std::string> PrincipalOf(const std::string& subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // those before DEFAULT
  bool has_default_ = true;
};

}  // namespace kronika
