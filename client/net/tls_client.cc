// See tls_client.h.
#include "client/net/tls_client.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>

#include "base/crypto/certificate.h"
#include "base/crypto/openssl.h"
#include "base/net/host_addresses.h"
#include "client/net/key_store.h"

namespace kronika::client {
namespace {

std::string WhyNotTrusted(long result, const std::string& host) {
  const std::string cause = X509_verify_cert_error_string(result);
  switch (result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "the broker's certificate is not valid for " + host +
             "; connect with a host name that is in the certificate, or issue the broker a "
             "certificate for this name";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "the broker's " + cause + "; renew it, or set this machine's clock";
    default:
      return "the broker's certificate is not signed by a trusted CA (" + cause +
             "); specify the CA in ssl.truststore.location of --command-config";
  }
}

std::string WhyRefused(int alert, bool has_certificate) {
  const std::string cause = " (" + openssl::TakeError() + "); ";
  if (alert == SSL_AD_PROTOCOL_VERSION)
    return "the broker and the client have no TLS version in common" + cause +
           "check ssl.enabled.protocols";
  if (has_certificate) {
    return "the broker rejected the client certificate" + cause +
           "it must be valid and signed by the broker's tls_client_authority";
  }
  return "the broker rejected the TLS handshake" + cause +
         "if it requires a client certificate (mTLS), specify one in ssl.keystore.location of "
         "--command-config";
}

}  // namespace

Result<std::shared_ptr<const TlsClient>> TlsClient::Make(const TlsSettings& settings) {
  const KeyStore& key_store = settings.key.content.empty() ? settings.certificate : settings.key;
  const auto trusted = PemOf(settings.trusted), chain = PemOf(settings.certificate),
             key = PemOf(key_store);
  for (const auto* each : {&trusted, &chain, &key}) KRONIKA_TRY(*each);
  if (chain->empty() && !key->empty())
    return Fail(ErrorCode::kInvalidArgument,
                key_store.name + ": no certificate is configured for this key");
  if (key->contains("ENCRYPTED") && key_store.password.empty())
    return Fail(ErrorCode::kInvalidArgument,
                key_store.name + ": the key is encrypted; set ssl.key.password");
  const auto context =
      TlsContext::Make({.certificate = *chain,
                        .key = *key,
                        .authority = *trusted,
                        .key_password = key_store.password,
                        .system_authorities = trusted->empty() && settings.trust_system},
                       {.certificate = settings.certificate.name,
                        .key = key_store.name,
                        .authority = settings.trusted.name});
  if (!context) return Fail(ErrorCode::kInvalidArgument, context.error().Describe());
  auto made = std::make_shared<TlsClient>();
  made->context_ = *context;
  made->verify_host_name_ = settings.verify_host_name;
  if (!settings.allow_tls12) made->forbidden_versions_ |= SSL_OP_NO_TLSv1_2;
  if (!settings.allow_tls13) made->forbidden_versions_ |= SSL_OP_NO_TLSv1_3;
  return made;
}

Result<TlsSession> TlsClient::NewSession(const std::string& host, bool check_host) const {
  auto session = context_->NewSession(
      {.dials = true, .host = host, .check_host = check_host && verify_host_name_});
  if (session) SSL_set_options(session->get(), forbidden_versions_ | SSL_OP_IGNORE_UNEXPECTED_EOF);
  return session;
}

TlsChannel::TlsChannel(TlsSession session, std::string host, int descriptor)
    : ssl_(std::move(session)), host_(std::move(host)) {
  // Output goes through memory: OpenSSL's own write() raises SIGPIPE when the broker is gone.
  SSL_set_bio(ssl_.get(), BIO_new_socket(descriptor, BIO_NOCLOSE), BIO_new(BIO_s_mem()));
}

Status TlsChannel::Outcome(int result) const {
  const int kind = SSL_get_error(ssl_.get(), result);
  if (kind == SSL_ERROR_NONE || kind == SSL_ERROR_WANT_READ) return {};
  if (kind != SSL_ERROR_SSL) return Fail(ErrorCode::kIo, "the broker closed the connection");
  if (const long verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK)
    return Fail(ErrorCode::kDenied, WhyNotTrusted(verified, host_));
  const int alert = ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
  // The alerts outside this range tell of damaged bytes or of the broker's own trouble.
  const bool refused = (alert >= SSL_AD_HANDSHAKE_FAILURE &&
                        alert <= SSL_AD_INSUFFICIENT_SECURITY && alert != SSL_AD_DECODE_ERROR) ||
                       alert == SSL_AD_CERTIFICATE_REQUIRED;
  if (!refused) return Fail(ErrorCode::kIo, "TLS failed: " + openssl::TakeError());
  return Fail(ErrorCode::kDenied, WhyRefused(alert, SSL_get_certificate(ssl_.get()) != nullptr));
}

Result<bool> TlsChannel::Handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  KRONIKA_TRY(Outcome(result));
  return result == 1;
}

Status TlsChannel::CheckNamesThisMachine() const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const auto is_named = [&](const std::string& host) { return IsValidFor(*certificate, host); };
  if (certificate != nullptr &&
      (is_named(host_) || is_named("localhost") || std::ranges::any_of(OwnHostNames(), is_named) ||
       std::ranges::any_of(DescribeCertificate(*certificate).hosts, IsThisMachine)))
    return {};
  return Fail(ErrorCode::kDenied,
              "the broker's certificate is not valid for " + host_ +
                  " or another name of this machine; if the port is forwarded from another host, "
                  "or the certificate has only an outside name, add the line "
                  "`ssl.endpoint.identification.algorithm=` to --command-config");
}

Result<std::size_t> TlsChannel::Read(MutableBytes to) {
  ERR_clear_error();
  std::size_t got = 0;
  KRONIKA_TRY(Outcome(SSL_read_ex(ssl_.get(), to.data(), to.size(), &got)));
  return got;
}

Status TlsChannel::Write(Bytes from) {
  ERR_clear_error();
  std::size_t taken = 0;
  KRONIKA_TRY(Outcome(SSL_write_ex(ssl_.get(), from.data(), from.size(), &taken)));
  if (taken != from.size())
    return Fail(ErrorCode::kIo, "TLS failed: the handshake did not complete");
  return {};
}

Slice TlsChannel::TakeOutput() {
  BIO* output = SSL_get_wbio(ssl_.get());
  if (BIO_ctrl_pending(output) == 0) return {};
  Slice out = Slice::Allocate(BIO_ctrl_pending(output));
  BIO_read(output, out.mutable_bytes().data(), static_cast<int>(out.size()));
  return out;
}

bool TlsChannel::has_input() const {
  return SSL_pending(ssl_.get()) > 0;
}

}  // namespace kronika::client
