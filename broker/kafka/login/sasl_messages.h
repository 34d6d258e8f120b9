// What clients send in SCRAM, PLAIN and OAUTHBEARER, taken apart.
//
// Pure; any thread. Every failure is kInvalidArgument, with a text that repeats nothing of the
// message. Names are UTF-8, not empty and without a zero byte; `act_as` is SASL's authorization id,
// empty if none was given.
// Source: RFC 5802, section 7; RFC 4616; RFC 7628, section 3.1.
#pragma once

#include <string>
#include <string_view>

#include "base/crypto/secret.h"
#include "base/result.h"

namespace kronika::broker {

struct ScramFirst {
  std::string user;
  std::string act_as;
  std::string nonce;
  std::string header;        // "n,,": the final message repeats it
  std::string bare;          // all behind the header
  bool names_token = false;  // `user` is the id of a delegation token
};

struct ScramFinal {
  std::string header;
  std::string nonce;
  Secret proof;
  std::string without_proof;
};

struct PlainMessage {
  std::string user;
  std::string act_as;
  Secret password;
};

struct BearerMessage {
  std::string act_as;
  Secret token;
};

Result<ScramFirst> ParseScramFirst(std::string_view message);
Result<ScramFinal> ParseScramFinal(std::string_view message);
Result<PlainMessage> ParsePlain(std::string_view message);
Result<BearerMessage> ParseBearer(std::string_view message);

}  // namespace kronika::broker
