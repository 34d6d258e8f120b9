// See password_check.h.
#include "broker/kafka/login/password_check.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace kronika::broker {
namespace {

struct Job {
  Secret password;
  std::vector<ScramVerifier> verifiers;
  std::optional<ScramVerifier> matched;

  void Run() {
    if (password.empty()) return;
    for (const ScramVerifier& verifier : verifiers) {
      if (!MatchesPassword(verifier, password)) continue;
      matched = verifier;
      return;
    }
  }
};

}  // namespace

bool CheckPassword(CryptoPool& threads, const metadata::Image& image, PasswordAttempt attempt,
                   Done<ScramVerifier> done) {
  const auto job = std::make_shared<Job>();
  if (attempt.password.size() <= kPasswordBytesMax) job->password = std::move(attempt.password);
  for (const ScramMechanism mechanism : kScramMechanisms) {
    const ScramVerifier* stored = image.FindVerifier(attempt.user, mechanism);
    // No hash equals an empty key.
    job->verifiers.push_back(stored != nullptr ? *stored : ScramVerifier{.mechanism = mechanism});
  }
  return threads.Run(
      attempt.host, [job] { job->Run(); },
      [job, done = std::move(done)]() mutable {
        if (!job->matched) return done(Fail(ErrorCode::kDenied, "wrong user or password"));
        done(std::move(*job->matched));
      });
}

}  // namespace kronika::broker
