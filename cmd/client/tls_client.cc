// See tls_client.h.
#include "cmd/client/tls_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "base/check.h"
#include "cmd/client/key_store.h"

namespace kronika::client {
namespace {

std::string LastReason() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  return reason == nullptr ? "unknown cause" : reason;
}

std::unexpected<Error> Unusable(const std::string& name, const std::string& why) {
  return Fail(ErrorCode::kInvalidArgument, name + ": " + why);
}

Status Trust(SSL_CTX* context, const TlsSettings& settings) {
  if (!settings.trusted_folder.empty()) {
    if (SSL_CTX_load_verify_dir(context, settings.trusted_folder.c_str()) == 1) return {};
    return Unusable(settings.trusted_folder, LastReason());
  }
  if (settings.trusted.content.empty()) {
    SSL_CTX_set_default_verify_paths(context);
    return {};
  }
  const auto store = OpenStore(settings.trusted, /*with_key=*/false);
  if (!store) return std::unexpected(store.error());
  if (store->certificates.empty())
    return Unusable(settings.trusted.name, "it holds no certificate");
  for (const auto& each : store->certificates)
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each.get());
  // As in Java, every certificate of the store is trusted, not only roots.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

Status UseCertificate(SSL_CTX* context, const TlsSettings& settings) {
  const bool key_apart = !settings.key.content.empty();
  if (settings.certificate.content.empty()) {
    if (!key_apart) return {};
    return Unusable(settings.key.name, "no certificate is named for this key");
  }
  const std::string& name = settings.certificate.name;
  const auto chain = OpenStore(settings.certificate, !key_apart);
  if (!chain) return std::unexpected(chain.error());
  const auto keys = key_apart ? OpenStore(settings.key, /*with_key=*/true) : chain;
  if (!keys) return std::unexpected(keys.error());
  if (!keys->key) {
    return Unusable(key_apart ? settings.key.name : name,
                    "it holds no private key; ssl.key.location names a key in a file of its own");
  }
  const auto own = std::ranges::find_if(chain->certificates, [&](const auto& each) {
    return X509_check_private_key(each.get(), keys->key.get()) == 1;
  });
  if (own == chain->certificates.end())
    return Unusable(name, "no certificate in it belongs to the key");
  ERR_clear_error();
  if (SSL_CTX_use_cert_and_key(context, own->get(), keys->key.get(), nullptr, 1) != 1)
    return Unusable(name, LastReason());
  for (const auto& each : chain->certificates) {
    if (each != *own && SSL_CTX_add1_chain_cert(context, each.get()) != 1)
      return Unusable(name, LastReason());
  }
  return {};
}

std::string WhyNotTrusted(long result, const std::string& host) {
  const std::string cause = X509_verify_cert_error_string(result);
  switch (result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "the broker's certificate does not name " + host +
             "; connect by a name that it has, or give the broker a certificate with this one";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "the broker's " + cause + "; renew it, or set this machine's clock";
    default:
      return "the broker's certificate is not from a trusted authority (" + cause +
             "); name the authority in ssl.truststore.location of --command-config";
  }
}

std::string WhyRefused(int alert, bool has_certificate) {
  const std::string cause = " (" + LastReason() + "); ";
  if (alert == SSL_AD_PROTOCOL_VERSION)
    return "the broker speaks other versions of TLS" + cause + "check ssl.enabled.protocols";
  if (has_certificate) {
    return "the broker refuses the client certificate" + cause +
           "it must be valid and come from the broker's tls_client_authority";
  }
  return "the broker refuses the TLS handshake" + cause +
         "if it demands a client certificate, name one in ssl.keystore.location of "
         "--command-config";
}

}  // namespace

Result<std::shared_ptr<const TlsClient>> TlsClient::Make(const TlsSettings& settings) {
  auto made = std::make_shared<TlsClient>();
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  if (context == nullptr) return Unusable("OpenSSL", LastReason());
  made->context_.reset(context, &SSL_CTX_free);
  made->verify_host_name_ = settings.verify_host_name;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_min_proto_version(context, settings.allow_tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, settings.allow_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  KRONIKA_TRY(Trust(context, settings));
  KRONIKA_TRY(UseCertificate(context, settings));
  return made;
}

TlsChannel::TlsChannel(const TlsClient& client, const std::string& host, int descriptor)
    : ssl_(SSL_new(client.context_.get()), &SSL_free), host_(host) {
  SSL* ssl = ssl_.get();
  KRONIKA_CHECK(ssl != nullptr);
  // Output goes through memory: OpenSSL's own write() raises SIGPIPE when the broker is gone.
  SSL_set_bio(ssl, BIO_new_socket(descriptor, BIO_NOCLOSE), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl);
  const std::shared_ptr<ASN1_OCTET_STRING> address(a2i_IPADDRESS(host.c_str()),
                                                   &ASN1_OCTET_STRING_free);
  if (!address)
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host_.data());
  if (!client.verify_host_name_) return;
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  // An empty name would switch the check off.
  const int named = SSL_set1_host(ssl, *host.c_str() == '\0' ? "invalid" : host.c_str());
  KRONIKA_CHECK(named == 1);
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
  if (!refused) return Fail(ErrorCode::kIo, "TLS failed: " + LastReason());
  return Fail(ErrorCode::kDenied, WhyRefused(alert, SSL_get_certificate(ssl_.get()) != nullptr));
}

Result<bool> TlsChannel::Handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  KRONIKA_TRY(Outcome(result));
  return result == 1;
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
  if (taken != from.size()) return Fail(ErrorCode::kIo, "TLS failed: its handshake is unfinished");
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
