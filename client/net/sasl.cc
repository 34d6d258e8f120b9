// See sasl.h.
#include "client/net/sasl.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "base/crypto/kerberos.h"
#include "base/crypto/scram.h"
#include "base/disk/read_file.h"
#include "base/text/base64.h"
#include "client/net/token_endpoint.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;
using Answer = Result<kafka::SaslAuthenticateResponse>;

constexpr std::size_t kNonceLetters = 32;
// Far above what brokers ask for, and still computed within a second or so.
constexpr std::int32_t kIterationsMax = 1'000'000;
constexpr Milliseconds kLifetimeMax = std::chrono::hours(24 * 365);

Result<kafka::SaslHandshakeResponse> Handshake(Connection& connection, const std::string& mechanism,
                                               Moment deadline) {
  kafka::SaslHandshakeRequest request;
  request.mechanism = mechanism;
  return connection.Call(request, deadline, {1, 1});
}

// Takes "`name`=VALUE," from the front of a SCRAM message; empty if something else stands there.
std::string TakeField(std::string_view& message, char name) {
  if (!message.starts_with(std::string{name, '='})) return {};
  const std::string_view field = message.substr(0, message.find(','));
  message.remove_prefix(std::min(message.size(), field.size() + 1));
  return std::string(field.substr(2));
}

std::unexpected<Error> NotProved(std::string_view what) {
  return Fail(ErrorCode::kDenied, fmt::format("the broker's SCRAM {} is invalid, so it may not be "
                                              "the intended broker; check the address",
                                              what));
}

class Exchange {
 public:
  Exchange(const SaslChannel& channel, const std::string& host, const Login& login, Moment deadline)
      : channel_(channel), host_(host), login_(login), deadline_(deadline) {}

  Answer Run() {
    if (const auto scram = ParseScramMechanism(login_.mechanism)) return Scram(*scram);
    if (login_.mechanism == "OAUTHBEARER") return Token();
    if (login_.kerberos) return Kerberos();
    return Say(fmt::format("{0}{1}{0}{2}", '\0', login_.user, login_.password.Reveal()));
  }

 private:
  std::unexpected<Error> Refused(std::string_view why) const {
    if (login_.kerberos) {
      return Fail(
          ErrorCode::kDenied,
          fmt::format(
              "the broker rejected the Kerberos ticket ({}); the broker's log has the reason",
              why));
    }
    if (login_.token_endpoint) {
      return Fail(ErrorCode::kDenied,
                  fmt::format("the broker rejected the provider's token ({}); check the scope, and "
                              "the issuer and audience that the broker expects",
                              why));
    }
    if (!login_.token_file.empty()) {
      return Fail(
          ErrorCode::kDenied,
          fmt::format("the token in {} was rejected ({}); check its expiry, issuer and audience",
                      login_.token_file, why));
    }
    return Fail(ErrorCode::kDenied,
                fmt::format("authentication failed for user {} ({}); check user, password and "
                            "sasl.mechanism in --command-config",
                            login_.user, why));
  }

  Answer Say(std::string_view message) {
    auto answer = channel_(message);
    if (!answer || answer->error_code == KafkaError::kNone) return answer;
    const std::string why =
        answer->error_message.value_or(std::string(kafka::Text(answer->error_code)));
    if (kafka::IsRetriable(answer->error_code)) return Fail(ErrorCode::kUnavailable, why);
    return Refused(why);
  }

  Answer Kerberos() {
    KerberosContext context;
    KRONIKA_ASSIGN(const auto ticket, context.Initiate(*login_.kerberos, host_));
    KRONIKA_ASSIGN(const auto proof, Say(ticket));
    KRONIKA_TRY(context.CheckProof(proof.auth_bytes.text()));
    KRONIKA_ASSIGN(const auto offer, Say(""));
    KRONIKA_ASSIGN(const auto choice, context.AnswerOffer(offer.auth_bytes.text()));
    return Say(choice);
  }

  Answer Token() {
    if (!login_.token_endpoint) {
      KRONIKA_ASSIGN(const auto token, ReadToken(login_.token_file));
      return Present(token);
    }
    KRONIKA_ASSIGN(const auto token, login_.token_endpoint->Get(deadline_));
    auto answer = Present(token.value);
    if (answer || answer.error().code != ErrorCode::kDenied) return answer;
    login_.token_endpoint->Discard(token.value);
    // Its key may have been revoked, in which case a new token will pass.
    if (token.reused) answer.error().code = ErrorCode::kUnavailable;
    return answer;
  }

  Answer Present(const Secret& token) {
    auto answer = Say(fmt::format("n,,{0}auth=Bearer {1}{0}{2}{0}", '\1', token.Reveal(),
                                  login_.token_extensions));
    if (!answer || answer->auth_bytes.empty()) return answer;
    IgnoreError(Say("\1"), "the RFC's way to acknowledge a refusal");
    return Refused(answer->auth_bytes.text());
  }

  Answer Scram(ScramMechanism mechanism) {
    const std::string own_nonce = RandomLettersAndDigits(kNonceLetters);
    std::string first =
        fmt::format("n={},r={},{}", ToSaslName(login_.user), own_nonce, login_.token_extensions);
    std::ranges::replace(first.end() - std::ssize(login_.token_extensions), first.end(), '\1', ',');
    first.pop_back();
    KRONIKA_ASSIGN(auto challenge, Say("n,," + first));
    std::string_view fields = challenge.auth_bytes.text();
    const std::string nonce = TakeField(fields, 'r');
    const std::string salt = FromBase64(TakeField(fields, 's')).value_or("");
    const std::string count = TakeField(fields, 'i');
    std::int32_t iterations = 0;
    std::from_chars(count.data(), count.data() + count.size(), iterations);
    if (!nonce.starts_with(own_nonce) || nonce == own_nonce) return NotProved("nonce");
    if (salt.empty()) return NotProved("salt");
    if (iterations < kScramIterationsMin || iterations > kIterationsMax)
      return NotProved("iteration count");

    const Secret salted = SaltPassword(mechanism, login_.password, salt, iterations);
    const std::string last = "c=biws,r=" + nonce;  // Base64 of "n,,"
    const std::string all = fmt::format("{},{},{}", first, challenge.auth_bytes.text(), last);
    auto verdict = Say(last + ",p=" + ToBase64(ClientProof(mechanism, salted, all).Reveal()));
    if (!verdict) return verdict;
    fields = verdict->auth_bytes.text();
    if (const std::string why = TakeField(fields, 'e'); !why.empty()) return Refused(why);
    const Secret signature(FromBase64(TakeField(fields, 'v')).value_or(""));
    if (signature != ServerSignature(MakeVerifier(mechanism, salted, salt, iterations), all))
      return NotProved("signature");
    return verdict;
  }

  const SaslChannel& channel_;
  const std::string& host_;
  const Login& login_;
  Moment deadline_;
};

}  // namespace

Result<Milliseconds> LogIn(Connection& connection, const Login& login, Moment deadline) {
  const auto offer = Handshake(connection, login.mechanism, deadline);
  if (!offer && offer.error().code != ErrorCode::kUnsupported)
    return std::unexpected(offer.error());
  if (offer && offer->error_code == KafkaError::kUnsupportedSaslMechanism) {
    return Fail(ErrorCode::kDenied,
                fmt::format("this listener does not offer {}; set sasl.mechanism to one of {}",
                            login.mechanism, fmt::join(offer->mechanisms, ", ")));
  }
  if (!offer || offer->error_code != KafkaError::kNone) {
    return Fail(ErrorCode::kDenied,
                "this listener does not use SASL authentication; connect to the port of a SASL "
                "listener, or change security.protocol");
  }
  const SaslChannel channel = [&](std::string_view message) {
    kafka::SaslAuthenticateRequest request;
    request.auth_bytes = Slice::CopyOf(message);
    return connection.Call(request, deadline);
  };
  KRONIKA_ASSIGN(const auto last,
                 Exchange(channel, connection.address().host, login, deadline).Run());
  return std::min(Milliseconds(last.session_lifetime_ms), kLifetimeMax);
}

Status LogIn(const SaslChannel& channel, const std::string& host, const Login& login,
             Moment deadline) {
  KRONIKA_TRY(Exchange(channel, host, login, deadline).Run());
  return {};
}

std::string OfferedMechanisms(Connection& connection, Moment deadline) {
  const auto offer = Handshake(connection, "SCRAM-SHA-512", deadline);
  if (!offer || offer->error_code == KafkaError::kIllegalSaslState) return {};
  return fmt::format("{}", fmt::join(offer->mechanisms, ", "));
}

Result<Secret> ReadToken(const std::string& path) {
  const auto text = ReadTextFile(path);
  if (!text) return Fail(ErrorCode::kDenied, "no token: " + text.error().text, path);
  std::string token, more;
  std::istringstream(*text) >> token >> more;
  if (token.empty() || token.starts_with('{') || !more.empty())
    return Fail(ErrorCode::kDenied, "the file must hold one token and nothing else", path);
  return Secret(token);
}

}  // namespace kronika::client
