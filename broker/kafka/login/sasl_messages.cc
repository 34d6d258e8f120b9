// The grammars; see sasl_messages.h.
#include "broker/kafka/login/sasl_messages.h"

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "base/crypto/scram.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"

namespace kronika::broker {
namespace {

// A login holds several copies of its first message until the final one comes.
constexpr std::size_t kScramBytesMax = 4096;

using Parts = std::vector<std::string_view>;

std::unexpected<Error> Malformed(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

Parts Split(std::string_view text, char separator) {
  Parts parts;
  for (;;) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

bool IsLetter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool IsPrintable(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// "key=value". Kafka's clients use keys of more than one letter in SCRAM, too.
bool IsAttribute(std::string_view part) {
  const std::size_t equals = part.find('=');
  return equals != 0 && equals != std::string_view::npos &&
         std::ranges::all_of(part.substr(0, equals), IsLetter);
}

// Empty if `part` begins otherwise.
std::string_view After(std::string_view front, std::string_view part) {
  return part.starts_with(front) ? part.substr(front.size()) : std::string_view();
}

struct Header {
  std::string act_as;
  std::size_t size = 0;
};

// "y" is a client that could bind to the channel and sees no mechanism for it, which is true.
Result<Header> ParseHeader(std::string_view message) {
  if (message.starts_with("p=")) return Malformed("channel binding is not offered");
  const std::size_t end = message.find(',', 2);
  if ((!message.starts_with("n,") && !message.starts_with("y,")) || end == std::string_view::npos)
    return Malformed("the message has no GS2 header");
  if (end == 2) return Header{.act_as = {}, .size = 3};
  auto act_as = FromSaslName(After("a=", message.substr(2, end - 2)));
  if (!act_as || !IsUtf8(*act_as)) return Malformed("the authorization id is malformed");
  return Header{.act_as = std::move(*act_as), .size = end + 1};
}

Status CheckScramText(std::string_view message) {
  if (message.size() > kScramBytesMax) return Malformed("the message has more than 4096 bytes");
  if (!IsUtf8(message) || message.contains('\0')) return Malformed("the message is not text");
  return {};
}

Status CheckExtensions(std::span<const std::string_view> extensions) {
  for (const std::string_view extension : extensions) {
    if (!IsAttribute(extension)) return Malformed("an extension is malformed");
    if (extension.starts_with("m=")) return Malformed("a mandatory extension is not known");
  }
  return {};
}

// Kafka reads the value in any case.
bool IsTokenExtension(std::string_view extension) {
  const auto small = [](char c) { return static_cast<char>(c | 0x20); };
  return std::ranges::equal(After("tokenauth=", extension), std::string_view("true"), {}, small);
}

// What follows "Bearer", in any case, and spaces; else empty.
std::string_view AfterScheme(std::string_view value) {
  constexpr std::string_view kScheme = "bearer ";
  const auto small = [](char c) { return IsLetter(c) ? static_cast<char>(c | 0x20) : c; };
  if (!std::ranges::equal(value.substr(0, kScheme.size()), kScheme, {}, small)) return {};
  return value.substr(std::min(value.find_first_not_of(' ', kScheme.size()), value.size()));
}

}  // namespace

Result<ScramFirst> ParseScramFirst(std::string_view message) {
  KRONIKA_TRY(CheckScramText(message));
  KRONIKA_ASSIGN(const auto header, ParseHeader(message));
  const std::string_view bare = message.substr(header.size);
  const Parts parts = Split(bare, ',');
  auto user = FromSaslName(After("n=", parts[0]));
  if (!user) return Malformed("the first message does not begin with a user's name");
  if (parts.size() < 2 || !IsPrintable(After("r=", parts[1])))
    return Malformed("the first message has no nonce");
  KRONIKA_TRY(CheckExtensions(std::span(parts).subspan(2)));
  return ScramFirst{.user = std::move(*user),
                    .act_as = header.act_as,
                    .nonce = std::string(After("r=", parts[1])),
                    .header = std::string(message.substr(0, header.size)),
                    .bare = std::string(bare),
                    .names_token = std::ranges::any_of(parts, IsTokenExtension)};
}

Result<ScramFinal> ParseScramFinal(std::string_view message) {
  KRONIKA_TRY(CheckScramText(message));
  const Parts parts = Split(message, ',');
  if (parts.size() < 3) return Malformed("the final message lacks an attribute");
  auto header = FromBase64(After("c=", parts[0]));
  const std::string_view nonce = After("r=", parts[1]);
  const auto proof = FromBase64(After("p=", parts.back()));
  if (!header || header->empty() || !IsPrintable(nonce) || !proof || proof->empty())
    return Malformed("the final message is malformed");
  KRONIKA_TRY(CheckExtensions(std::span(parts).subspan(2, parts.size() - 3)));
  return ScramFinal{.header = std::move(*header),
                    .nonce = std::string(nonce),
                    .proof = Secret(*proof),
                    .without_proof = std::string(message.substr(0, message.rfind(',')))};
}

Result<PlainMessage> ParsePlain(std::string_view message) {
  if (std::ranges::count(message, '\0') != 2) return Malformed("the message needs three parts");
  const Parts parts = Split(message, '\0');
  if (parts[1].empty() || parts[2].empty()) return Malformed("user or password is missing");
  if (!IsUtf8(parts[0]) || !IsUtf8(parts[1])) return Malformed("a name is not UTF-8");
  return PlainMessage{
      .user = std::string(parts[1]), .act_as = std::string(parts[0]), .password = Secret(parts[2])};
}

Result<BearerMessage> ParseBearer(std::string_view message) {
  KRONIKA_ASSIGN(const auto header, ParseHeader(message));
  const std::string_view pairs = After("\x01", message.substr(header.size));
  if (!pairs.ends_with("\x01\x01")) return Malformed("the message lacks its separators");
  std::optional<std::string_view> auth;
  for (const std::string_view pair : Split(pairs.substr(0, pairs.size() - 2), '\x01')) {
    if (!IsAttribute(pair)) return Malformed("an extension is malformed");
    if (!pair.starts_with("auth=")) continue;
    if (auth) return Malformed("the message has two tokens");
    auth = After("auth=", pair);
  }
  const std::string_view token = AfterScheme(auth.value_or(""));
  if (!IsPrintable(token)) return Malformed("the message has no bearer token");
  return BearerMessage{.act_as = header.act_as, .token = Secret(token)};
}

}  // namespace kronika::broker
