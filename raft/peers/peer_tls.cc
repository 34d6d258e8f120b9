// See peer_tls.h.
#include "raft/peers/peer_tls.h"

#include <fmt/format.h>

#include "raft/peers/peer_name.h"
#include "raft/peers/socket.h"

namespace kronika::raft {
namespace {

Status CheckOwn(const TlsContext& context, BrokerId self, const PeerTlsOptions& options) {
  const auto wrong = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why),
                "peer_tls_certificate " + options.files.certificate);
  };
  const auto named = BrokerNamedBy(context.certificate(), options.cluster);
  if (!named) return wrong(named.error().text + " (`kronika cert create` writes one as peer.pem)");
  if (*named != self) {
    return wrong(fmt::format("the certificate belongs to broker {}, but this is broker {}",
                             named->value, self.value));
  }
  if (const Status trusted = context.CheckTrustsItself(); !trusted)
    return wrong(
        "the certificate fails verification against peer_tls_authority, so other brokers would "
        "reject it: " +
        trusted.error().text);
  return {};
}

}  // namespace

Result<std::unique_ptr<PeerTls>> PeerTls::Open(AsioLoop& loop, Log& log, BrokerId self,
                                               const PeerTlsOptions& options,
                                               std::function<void()> replaced) {
  auto check = [self, options](const TlsContext& read) { return CheckOwn(read, self, options); };
  KRONIKA_ASSIGN(auto files, TlsReloader::Open(loop, log,
                                               {.name = "peer",
                                                .files = options.files,
                                                .check = check,
                                                .replaced = std::move(replaced)}));
  return std::unique_ptr<PeerTls>(new PeerTls(loop, options, std::move(files)));
}

PeerTls::PeerTls(AsioLoop& loop, PeerTlsOptions options, std::unique_ptr<TlsReloader> files)
    : loop_(loop), options_(std::move(options)), files_(std::move(files)) {}

PeerTls::~PeerTls() {
  for (const auto& [number, dialled] : dialled_) loop_.Cancel(dialled.timer);
}

bool PeerTls::StillTrusts(const TlsContext& earlier) const {
  return files_->current()->TrustsAllOf(earlier);
}

std::unique_ptr<TlsHandshake> PeerTls::Accept(Descriptor connected, Done<PeerConnection> done) {
  return Shake(std::move(connected), {.client_auth = ClientAuth::kRequired, .http2 = true},
               std::move(done));
}

void PeerTls::Dial(Descriptor connected, Target target, Done<PeerConnection> done) {
  const std::uint64_t number = ++last_number_;
  Dialled& dialled = dialled_[number];
  dialled.peer = target.peer;
  dialled.done = std::move(done);
  dialled.timer = loop_.RunAfter(target.timeout, [this, number] {
    EndDial(number, Fail(ErrorCode::kUnavailable, "the handshake timed out"));
  });
  dialled.handshake =
      Shake(std::move(connected), {.dials = true, .check_host = false, .http2 = target.http2},
            [this, number](Result<PeerConnection> made) {
              loop_.Cancel(dialled_.at(number).timer);
              EndDial(number, std::move(made));
            });
}

void PeerTls::EndDial(std::uint64_t number, Result<PeerConnection> made) {
  Dialled dialled = std::move(dialled_.extract(number).mapped());
  if (made && made->certified != dialled.peer) {
    made = Fail(ErrorCode::kInvalidArgument,
                fmt::format("the remote certificate belongs to broker {}", made->certified.value));
  }
  if (made) return dialled.done(std::move(made));
  const Error& why = made.error();
  const bool without_tls = why.code == ErrorCode::kIo || why.code == ErrorCode::kUnsupported;
  dialled.done(Fail(
      why.code,
      fmt::format(
          "TLS: {}{}", why.text,
          without_tls
              ? " (check whether peer_tls is still off on that broker, or a proxy is in between)"
              : "")));
}

std::unique_ptr<TlsHandshake> PeerTls::Shake(Descriptor connected, TlsRole role,
                                             Done<PeerConnection> done) {
  const auto context = files_->current();
  // Own dials have a turn of their own, whoever else calls from the peer's address.
  std::string source = role.dials ? "dialled" : CallerOf(connected);
  return std::make_unique<TlsHandshake>(
      loop_.context(), thread_, std::move(connected),
      TlsHandshakeOptions{.context = context, .role = std::move(role), .source = std::move(source)},
      [this, context, done = std::move(done)](Result<TlsConnection> made) mutable {
        if (!made) return done(std::unexpected(std::move(made).error()));
        done(Identify(std::move(*made), context));
      });
}

Result<PeerConnection> PeerTls::Identify(TlsConnection made,
                                         std::shared_ptr<const TlsContext> context) const {
  if (!made.certificate)
    return Fail(ErrorCode::kInvalidArgument, "the peer presented no certificate");
  if (!StillTrusts(*context))
    return Fail(ErrorCode::kUnavailable, "peer_tls_authority changed during the handshake");
  KRONIKA_ASSIGN(const auto named, BrokerNamedBy(*made.certificate, options_.cluster));
  return PeerConnection{.socket = std::move(made.socket),
                        .session = std::move(made.session),
                        .certified = named,
                        .checked_by = std::move(context)};
}

}  // namespace kronika::raft
