// Fuzz target: the message of PLAIN. Its parts, put together again, are the message.
#include "base/check.h"
#include "base/text/utf8.h"
#include "broker/kafka/login/sasl_messages.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {

std::vector<std::string> Seeds() {
  using std::string_literals::operator""s;
  return {"\0alice\0word"s, "bob\0bob\0word"s};
}

void Run(std::string_view input) {
  const auto plain = broker::ParsePlain(input);
  if (!plain) return;
  KRONIKA_CHECK(!plain->user.empty() && IsUtf8(plain->user) && !plain->password.empty());
  KRONIKA_CHECK(input ==
                plain->act_as + '\0' + plain->user + '\0' + std::string(plain->password.Reveal()));
}

}  // namespace kronika::fuzz
