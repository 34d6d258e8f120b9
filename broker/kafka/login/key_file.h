// KeyFile: the keys of `oauth_keys`, read again every second.
//
// One loop; the file is read and parsed in the background, but for the first time.
// 1. A file that cannot be used leaves the old keys in force. It is logged once and shows in
//    refused().
// 2. Contents are compared, not times, so that a renamed file or a changed link is noticed.
#pragma once

#include <memory>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/result.h"
#include "broker/kafka/login/key_source.h"

namespace kronika::broker {

class KeyFile final : public KeySource, public std::enable_shared_from_this<KeyFile> {
 public:
  // `loop` and `log` outlive it. kInvalidArgument.
  static Result<std::shared_ptr<KeyFile>> Open(Loop& loop, Log& log, std::string path,
                                               TokenRules rules);
  ~KeyFile() override { loop_.Cancel(timer_); }
  KeyFile(const KeyFile&) = delete;
  KeyFile& operator=(const KeyFile&) = delete;

  const TokenRules& rules() const override { return rules_; }
  const std::shared_ptr<const SigningKeys>& keys() const override { return keys_; }
  bool refused() const override { return !refusal_.empty(); }

 private:
  struct Reading;

  KeyFile(Loop& loop, Log& log, std::string path, TokenRules rules);
  void ReadAgain();
  void Take(Reading& reading);

  Loop& loop_;
  Log& log_;
  const std::string path_;
  const TokenRules rules_;
  std::string text_;  // that `keys_` were made of
  std::shared_ptr<const SigningKeys> keys_;
  std::string refusal_;
  TimerId timer_;
};

}  // namespace kronika::broker
