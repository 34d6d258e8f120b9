// KeySource: the signing keys of `oauth_keys`, from a file (key_file.h) or a URL (remote_keys.h).
//
// One loop.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/kafka/login/token_check.h"

namespace kronika::broker {

enum class KeyRefresh {
  kCurrent,  // a key that is unknown now does not exist
  kEarlier,  // the fetch began before the caller asked, so it may have missed a new key
  kFailed,
};

class KeySource {
 public:
  using Refreshed = std::function<void(KeyRefresh)>;

  virtual ~KeySource() = default;

  virtual const TokenRules& rules() const = 0;
  // Never null; another object after each change.
  virtual const std::shared_ptr<const SigningKeys>& keys() const = 0;
  // Whether the last attempt to load the keys failed.
  virtual bool refused() const = 0;

  // For a token whose key is unknown. False, and `done` is dropped, if there is no provider to ask.
  // Otherwise `done` is called once, from inside or later.
  virtual bool AwaitRefresh(Refreshed /*done*/) { return false; }
  // Since the provider last supplied the keys; 0 for a file.
  virtual std::int64_t AgeSeconds() const { return 0; }
  // Why fetches keep failing, for the health report; empty if they do not.
  virtual std::string LastingProblem() const { return {}; }
};

}  // namespace kronika::broker
