// Fuzz target: a Kerberos principal, then on the next line mapping rules or a JAAS entry.
#include "base/check.h"
#include "base/crypto/kerberos_rules.h"
#include "base/text/split.h"
#include "base/text/utf8.h"
#include "config/jaas.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {

std::vector<std::string> Seeds() {
  return {"alice@HOME\nDEFAULT", "Shop/host@CORP\nDEFAULT, RULE:[2:$1@$0](.*@CORP)s/(.)@.*/$1/g/L",
          "\nModule required useKeyTab=true keyTab=\"file:/k\" /* comment */ principal='a\\100R';"};
}

void Run(std::string_view input) {
  input = input.substr(0, 256);  // a name can grow with the cube of this
  const std::string principal(TakePart(input, '\n'));
  IgnoreError(config::ParseKerberosJaas(input), "most inputs are no JAAS entry");
  const auto rules = KerberosRules::Parse(input);
  if (!rules) return;
  const auto user = rules->UserOf(principal, "HOME");
  KRONIKA_CHECK(!user || (!user->empty() && *user != "*" && !user->contains('@') && IsUtf8(*user)));
}

}  // namespace kronika::fuzz
