// KerberosRules: maps a Kerberos principal to a user name.
//
//   RULE:[2:$1@$0](.*@CORP)s/@.*///L,DEFAULT      Shop/host7@CORP  ──▶  shop
//
// A value that any thread may use. The first rule that matches decides.
// Source: Kafka's sasl.kerberos.principal.to.local.rules. Patterns are RE2's, for linear time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika {

class KerberosRules {
 public:
  // As in Kafka, every comma ends a rule. kInvalidArgument, with the rule and its fault.
  static Result<KerberosRules> Parse(std::string_view text);

  // kDenied: no rule matches, or the result is empty, * or ANONYMOUS, or contains / or @.
  Result<std::string> UserOf(const std::string& principal, std::string_view default_realm) const;

 private:
  class Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // null stands for DEFAULT
};

}  // namespace kronika
