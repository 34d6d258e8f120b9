// See key_file.h.
#include "broker/kafka/login/key_file.h"

#include <utility>

#include "base/disk/read_file.h"

namespace kronika::broker {
namespace {

constexpr Duration kInterval = std::chrono::seconds(1);

}  // namespace

struct KeyFile::Reading {
  std::string path;
  TokenRules rules;
  std::string text = {};
  std::shared_ptr<const SigningKeys> keys = nullptr;  // null: as before
  std::vector<std::string> left_out = {};
  Status status = {};

  Status Read() {
    KRONIKA_ASSIGN(auto now, ReadTextFile(path, {.regular_file_only = true}));
    if (!text.empty() && now == text) return {};
    KRONIKA_ASSIGN(auto parsed, ParseSigningKeys(now, rules));
    text = std::move(now);
    keys = std::make_shared<const SigningKeys>(std::move(parsed.keys));
    left_out = std::move(parsed.left_out);
    return {};
  }
};

KeyFile::KeyFile(Loop& loop, Log& log, std::string path, TokenRules rules)
    : loop_(loop), log_(log), path_(std::move(path)), rules_(std::move(rules)) {}

Result<std::shared_ptr<KeyFile>> KeyFile::Open(Loop& loop, Log& log, std::string path,
                                               TokenRules rules) {
  Reading reading{.path = path, .rules = rules};
  if (const Status read = reading.Read(); !read)
    return Fail(ErrorCode::kInvalidArgument, path + ": " + read.error().text, "oauth_keys");
  std::shared_ptr<KeyFile> file(new KeyFile(loop, log, std::move(path), std::move(rules)));
  file->Take(reading);
  return file;
}

void KeyFile::ReadAgain() {
  const auto reading =
      std::make_shared<Reading>(Reading{.path = path_, .rules = rules_, .text = text_});
  loop_.Background([reading] { reading->status = reading->Read(); },
                   [reading, weak = weak_from_this()] {
                     if (const auto self = weak.lock()) self->Take(*reading);
                   });
}

void KeyFile::Take(Reading& reading) {
  const std::string refusal = reading.status ? "" : reading.status.error().text;
  if (!refusal.empty() && refusal != refusal_)
    log_.Error("oauth_keys: {}: {}; the previous keys remain in use", path_, refusal);
  refusal_ = refusal;
  if (reading.keys != nullptr) {
    text_ = std::move(reading.text);
    keys_ = std::move(reading.keys);
    log_.Info("oauth_keys: read {}; signing keys: {}", path_, keys_->size());
    for (const std::string& why : reading.left_out)
      log_.Warn("oauth_keys: {}: {}; ignoring this key and rejecting tokens signed with it", path_,
                why);
  }
  timer_ = loop_.RunAfter(kInterval, [this] { ReadAgain(); });
}

}  // namespace kronika::broker
