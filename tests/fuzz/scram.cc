// Fuzz target: a client's first message, a line feed, and its final one.
//
// No message logs an unknown user in. With the right proof behind it, a message logs in only if it
// repeats header and nonce.
#include "base/check.h"
#include "base/text/base64.h"
#include "broker/kafka/login/scram_server.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {

std::vector<std::string> Seeds() {
  return {"n,,n=alice,r=abc\nc=biws,r=abcOWN",
          "y,,n=a=2Cb=3D,r=abc,tokenauth=true,x=1\nc=eSws,r=abcabcOWN,y=2",
          "n,a=bob,n=bob,r=abc\nc=bixhPWJvYiw=,r=abcOWN,p=" + ToBase64(std::string(32, 'p'))};
}

void Run(std::string_view input) {
  constexpr auto kMechanism = ScramMechanism::kSha256;
  static const Secret salted("a salted password");
  static const ScramVerifier verifier = MakeVerifier(kMechanism, salted, "salt", 4096);
  const std::size_t end = input.find('\n');
  const auto first = broker::ParseScramFirst(input.substr(0, end));
  if (!first || end == std::string_view::npos) return;
  KRONIKA_CHECK(
      input.starts_with(first->header + "n=" + ToSaslName(first->user) + ",r=" + first->nonce));
  const broker::ScramServer server(*first, verifier, "OWN");
  const std::string last(input.substr(end + 1));
  const broker::ScramServer stranger(*first, broker::DecoyVerifier(kMechanism, salted, "x"), "OWN");
  KRONIKA_CHECK(!stranger.Finish(last));
  const Secret proof =
      ClientProof(kMechanism, salted, first->bare + "," + server.Challenge() + "," + last);
  const std::string proven = last + ",p=" + ToBase64(proof.Reveal());
  if (!server.Finish(proven)) return;
  const std::string front = "c=" + ToBase64(first->header) + ",r=" + first->nonce;
  KRONIKA_CHECK(proven.starts_with(front + "OWN,") ||
                proven.starts_with(front + first->nonce + "OWN,"));
}

}  // namespace kronika::fuzz
