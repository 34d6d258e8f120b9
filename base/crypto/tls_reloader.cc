// Contents are compared, not times: a file may be replaced through a link, or keep an old date.
#include "base/crypto/tls_reloader.h"

#include <algorithm>
#include <utility>

namespace kronika {
namespace {

constexpr int kSecondReadingPart = 10;  // of the interval
// A certificate that lives for days is not warned of from its first hour.
constexpr std::int64_t kWarningPartOfLife = 5;
constexpr std::chrono::milliseconds kWarningMax = std::chrono::days(30);

}  // namespace

// The background has it during Read(), the loop otherwise.
struct TlsReloader::Reading {
  void Read() {
    auto now = ReadTlsFiles(files);
    steady = now == seen;
    seen = std::move(now);
    if (steady) verdict = Judge();
  }

  // Null: the files are those in use. A bad set is judged again: its time may have come.
  Result<std::shared_ptr<const TlsContext>> Judge() {
    if (!seen) return std::unexpected(seen.error());
    if (*seen == in_use) return nullptr;
    auto context = TlsContext::Make(*seen, files);
    if (!context) return context;
    if (check) KRONIKA_TRY(check(**context));
    // A chain with an invalid link never replaces a valid one. Otherwise it is the best there is.
    if (context_in_use && context_in_use->CheckChainValidNow(files.certificate))
      KRONIKA_TRY((*context)->CheckChainValidNow(files.certificate));
    in_use = *seen;
    context_in_use = *context;
    return context;
  }

  TlsFiles files;
  std::function<Status(const TlsContext&)> check;
  Result<TlsPem> seen = {};
  std::optional<TlsPem> in_use = {};
  std::shared_ptr<const TlsContext> context_in_use = {};
  bool steady = false;
  Result<std::shared_ptr<const TlsContext>> verdict = {};
};

TlsReloader::TlsReloader(Loop& loop, Log& log, TlsReloaderOptions options)
    : loop_(loop),
      log_(log),
      options_(std::move(options)),
      reading_(
          std::make_shared<Reading>(Reading{.files = options_.files, .check = options_.check})) {}

Result<std::unique_ptr<TlsReloader>> TlsReloader::Open(Loop& loop, Log& log,
                                                       TlsReloaderOptions options) {
  std::unique_ptr<TlsReloader> out(new TlsReloader(loop, log, std::move(options)));
  out->reading_->seen = ReadTlsFiles(out->options_.files);
  KRONIKA_ASSIGN(auto first, out->reading_->Judge());
  out->Use(std::move(first));
  out->ReadAfter(out->options_.interval);
  return out;
}

void TlsReloader::ReadAfter(Duration delay) {
  scope_.RunAfter(delay, [this] {
    loop_.Background([reading = reading_] { reading->Read(); }, scope_.Guard([this] { OnRead(); }));
  });
}

void TlsReloader::OnRead() {
  if (!reading_->steady) return ReadAfter(options_.interval / kSecondReadingPart);
  ReadAfter(options_.interval);
  const auto& verdict = reading_->verdict;
  const std::string before =
      std::exchange(stats_.refusal, verdict ? "" : verdict.error().Describe());
  if (!verdict && stats_.refusal != before) {
    log_.Error("{} TLS: rejected the new certificate or key files, still using serial {}: {}",
               name(), current_->certificate().serial, stats_.refusal);
  }
  if (verdict && *verdict != nullptr) {
    ++stats_.reloads;
    Use(*verdict);
    if (options_.replaced) options_.replaced();
  }
  WarnOfExpiry();
}

void TlsReloader::Use(std::shared_ptr<const TlsContext> context) {
  current_ = std::move(context);
  const Certificate& own = current_->certificate();
  log_.Info("{} TLS: using the certificate of {}, serial {}, valid until {}", name(), own.subject,
            own.serial, CertificateTime(current_->chain_not_after_ms()));
  if (const Status valid = current_->CheckChainValidNow(options_.files.certificate); !valid)
    log_.Error(
        "{} TLS: clients may reject the current certificate chain: {}; the file is reloaded when "
        "you replace it",
        name(), valid.error().Describe());
}

void TlsReloader::WarnOfExpiry() {
  const auto& chain = current_->chain();
  const auto ending = std::ranges::find_if(chain, [this](const Certificate& each) {
    const std::int64_t left_ms = each.not_after_ms - loop_.WallNowMs();
    return left_ms <= kWarningMax.count() &&
           left_ms <= (each.not_after_ms - each.not_before_ms) / kWarningPartOfLife;
  });
  if (ending == chain.end() || !expiry_told_.Next(loop_.Now())) return;
  if (ending == chain.begin()) {
    return log_.Warn("{} TLS: the certificate expires at {}; replace {} and its key", name(),
                     CertificateTime(ending->not_after_ms), options_.files.certificate);
  }
  log_.Warn("{} TLS: the certificate of {} in the chain expires at {}; replace it in {}", name(),
            ending->subject, CertificateTime(ending->not_after_ms), options_.files.certificate);
}

}  // namespace kronika
