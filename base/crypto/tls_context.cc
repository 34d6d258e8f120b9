// Reading and checking PEM texts, and the settings of every TLS connection; see tls_context.h.
#include "base/crypto/tls_context.h"

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <span>

#include "base/check.h"
#include "base/crypto/openssl.h"
#include "base/disk/read_file.h"

namespace kronika {
namespace {

using openssl::Owned;
using openssl::TakeError;
using Certificates = std::vector<Owned<X509, X509_free>>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;

constexpr std::size_t kFileBytesMax = 4 << 20;
// What an end that is not known yet may make this one hold. Java has the same bound.
constexpr long kChainBytesMax = 32 << 10;
// 112 bits: RSA from 2048 bits, no SHA-1.
constexpr int kSecurityLevel = 2;
// AES-128 comes first, as the cheapest on processors with AES instructions.
constexpr auto kCiphersOfTls12 = "ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr auto kCiphersOfTls13 =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
// No finite-field groups: a client could choose one that costs the broker a hundred times as much.
constexpr auto kGroups = "X25519:P-256:P-384:P-521";
// The names of more authorities may not fit into a handshake message.
constexpr std::size_t kNamedAuthoritiesMax = 32;
// A list of ALPN: each name behind its length.
constexpr unsigned char kHttp2[] = {2, 'h', '2'};

std::unexpected<Error> Refuse(const std::string& name, std::string why) {
  ERR_clear_error();
  return Fail(ErrorCode::kInvalidArgument, std::move(why), name);
}

Status ReadFile(const std::string& path, std::string& out) {
  if (path.empty()) return {};
  // A pipe without a writer must not hold the thread.
  auto bytes = ReadFileBytes(path, {.bytes_max = kFileBytesMax, .regular_file_only = true});
  if (!bytes) return Fail(ErrorCode::kInvalidArgument, bytes.error().text, path);
  out = std::move(*bytes);
  if (out.empty()) return Refuse(path, "the file is empty");
  return {};
}

Owned<BIO, BIO_free> Reader(const std::string& text) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// Without a password, even an empty one, OpenSSL would ask at the terminal.
void* PasswordArgument(const char* password) {
  return const_cast<char*>(password);  // only read
}

Result<Certificates> ParseCertificates(const std::string& pem, const std::string& name) {
  const auto reader = Reader(pem);
  Certificates out;
  ERR_clear_error();
  while (X509* const next =
             PEM_read_bio_X509_AUX(reader.get(), nullptr, nullptr, PasswordArgument("")))
    out.emplace_back(next);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return Refuse(name, fmt::format("certificate {} is corrupt or truncated ({})", out.size() + 1,
                                    TakeError()));
  if (out.empty())
    return Refuse(name,
                  "the file contains no certificate in PEM format (BEGIN CERTIFICATE); convert "
                  "JKS, PKCS#12 or DER first");
  ERR_clear_error();
  return out;
}

Result<Key> ParseKey(const TlsPem& pem, const std::string& name) {
  Key key(PEM_read_bio_PrivateKey(Reader(pem.key).get(), nullptr, nullptr,
                                  PasswordArgument(pem.key_password.c_str())));
  if (key != nullptr) return key;
  if (!pem.key.contains("ENCRYPTED"))
    return Refuse(name, "the file contains no private key in PEM format");
  return Refuse(
      name,
      pem.key_password.empty()
          ? "the private key is encrypted; remove its password with `openssl pkey -in OLD -out NEW`"
          : "the key's password is wrong");
}

Status CheckValidNow(const X509& certificate, const std::string& name) {
  const Certificate about = DescribeCertificate(certificate);
  if (X509_cmp_current_time(X509_get0_notAfter(&certificate)) <= 0) {
    return Refuse(name, fmt::format("the certificate of {} expired at {}; renew it", about.subject,
                                    CertificateTime(about.not_after_ms)));
  }
  if (X509_cmp_current_time(X509_get0_notBefore(&certificate)) >= 0) {
    return Refuse(name,
                  fmt::format("the certificate of {} is not valid before {}; check the clocks",
                              about.subject, CertificateTime(about.not_before_ms)));
  }
  return {};
}

Status ExpectHost(SSL* ssl, const TlsRole& role) {
  const char* const host = role.host.c_str();
  const bool numeric =
      Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(host)) != nullptr;
  if (!numeric && !role.host.empty()) SSL_set_tlsext_host_name(ssl, host);
  if (!role.check_host) return {};
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  X509_VERIFY_PARAM* const checks = SSL_get0_param(ssl);
  const int set = numeric ? X509_VERIFY_PARAM_set1_ip_asc(checks, host)
                          : X509_VERIFY_PARAM_set1_host(checks, host, role.host.size());
  // An empty name would switch the check off.
  if (set == 1 && *host != '\0') return {};
  return Refuse(
      "TLS", fmt::format("'{}' is not a valid host name for certificate verification", role.host));
}

// A session that takes HTTP/2 has app data. Any other offer is passed over, not refused.
constexpr SSL_CTX_alpn_select_cb_func kChooseProtocol =
    [](SSL* ssl, const unsigned char** chosen, unsigned char* chosen_bytes,
       const unsigned char* offered, unsigned offered_bytes, void* /*unused*/) {
      unsigned char* match = nullptr;
      if (SSL_get_app_data(ssl) == nullptr ||
          SSL_select_next_proto(&match, chosen_bytes, kHttp2, sizeof kHttp2, offered,
                                offered_bytes) != OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_NOACK;
      *chosen = match;
      return SSL_TLSEXT_ERR_OK;
    };

}  // namespace

Result<TlsPem> ReadTlsFiles(const TlsFiles& files) {
  TlsPem out;
  KRONIKA_TRY(ReadFile(files.certificate, out.certificate));
  KRONIKA_TRY(ReadFile(files.key, out.key));
  KRONIKA_TRY(ReadFile(files.authority, out.authority));
  return out;
}

void TlsSession::Free::operator()(SSL* ssl) const {
  SSL_free(ssl);
}

std::optional<Certificate> TlsSession::PeerCertificate() const {
  const X509* const certificate = SSL_get0_peer_certificate(get());
  if (certificate == nullptr || SSL_get_verify_result(get()) != X509_V_OK) return std::nullopt;
  return DescribeCertificate(*certificate);
}

bool TlsSession::ChoseHttp2() const {
  const unsigned char* name = nullptr;
  unsigned bytes = 0;
  SSL_get0_alpn_selected(get(), &name, &bytes);
  return std::ranges::equal(std::span(name, bytes), std::span(kHttp2).subspan(1));
}

std::string TlsSession::Failure() const {
  const unsigned long error = ERR_peek_error();
  std::string text = TakeError();
  if (const long verdict = SSL_get_verify_result(get()); verdict != X509_V_OK)
    return fmt::format("cannot verify the peer's certificate: {}",
                       X509_verify_cert_error_string(verdict));
  if (error == 0 || ERR_SYSTEM_ERROR(error)) return "the peer closed the connection";
  switch (ERR_GET_REASON(error)) {
    case SSL_R_UNEXPECTED_EOF_WHILE_READING:
      return "the peer closed the connection";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the peer sent no certificate, but one is required (mTLS)";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the peer requires a client certificate (mTLS)";
    case SSL_R_UNSUPPORTED_PROTOCOL:
      return "the peer supports neither TLS 1.2 nor 1.3";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return fmt::format("the peer does not trust our certificate ({})", text);
    default:
      return text;
  }
}

TlsContext::TlsContext() : context_(SSL_CTX_new(TLS_method())) {}

TlsContext::~TlsContext() {
  SSL_CTX_free(context_);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::Make(const TlsPem& pem,
                                                           const TlsFiles& names) {
  const std::shared_ptr<TlsContext> out(new TlsContext);
  SSL_CTX* const context = out->context_;
  if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_cipher_list(context, kCiphersOfTls12) != 1 ||
      SSL_CTX_set_ciphersuites(context, kCiphersOfTls13) != 1 ||
      SSL_CTX_set1_groups_list(context, kGroups) != 1) {
    return Refuse("OpenSSL", TakeError());
  }
  SSL_CTX_set_security_level(context,
                             std::max(SSL_CTX_get_security_level(context), kSecurityLevel));
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, kChainBytesMax);
  SSL_CTX_set_alpn_select_cb(context, kChooseProtocol, nullptr);
  if (!pem.certificate.empty() || !pem.key.empty()) KRONIKA_TRY(out->UsePair(pem, names));
  if (!pem.authority.empty()) KRONIKA_TRY(out->Trust(pem.authority, names.authority));
  if (pem.system_authorities && SSL_CTX_set_default_verify_paths(context) != 1)
    return Refuse("the system's CA certificates", TakeError());
  ERR_clear_error();
  return out;
}

Status TlsContext::UsePair(const TlsPem& pem, const TlsFiles& names) {
  KRONIKA_ASSIGN(const auto chain, ParseCertificates(pem.certificate, names.certificate));
  KRONIKA_ASSIGN(const auto key, ParseKey(pem, names.key));
  X509* const own = chain.front().get();
  certificate_ = DescribeCertificate(*own);
  if (X509_check_private_key(own, key.get()) != 1) {
    return Refuse(names.key, fmt::format("the key does not belong to the certificate of {} (serial "
                                         "{}), which is the first in its file",
                                         certificate_.subject, certificate_.serial));
  }
  KRONIKA_TRY(CheckValidNow(*own, names.certificate));
  for (const auto& each : chain) chain_.push_back(DescribeCertificate(*each));
  ERR_clear_error();
  bool used = SSL_CTX_use_certificate(context_, own) == 1 &&
              SSL_CTX_use_PrivateKey(context_, key.get()) == 1;
  for (std::size_t i = 1; used && i < chain.size(); ++i)
    used = SSL_CTX_add1_chain_cert(context_, chain[i].get()) == 1;
  if (used) return {};
  return Refuse(names.certificate,
                fmt::format("the certificate cannot be used ({}); RSA keys need at least 2048 "
                            "bits, and signatures SHA-256 or stronger",
                            TakeError()));
}

Status TlsContext::Trust(const std::string& pem, const std::string& name) {
  KRONIKA_ASSIGN(const auto authorities, ParseCertificates(pem, name));
  X509_STORE* const store = SSL_CTX_get_cert_store(context_);
  // As in Java's trust stores, an intermediate is trusted without its root.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const auto& authority : authorities) {
    if (X509_STORE_add_cert(store, authority.get()) != 1) return Refuse(name, TakeError());
    unsigned char digest[SHA256_DIGEST_LENGTH];
    if (X509_digest(authority.get(), EVP_sha256(), digest, nullptr) != 1)
      return Refuse(name, TakeError());
    authorities_.emplace(std::begin(digest), std::end(digest));
    // A client with several certificates chooses by these names.
    if (authorities.size() <= kNamedAuthoritiesMax)
      SSL_CTX_add_client_CA(context_, authority.get());
    const std::int64_t end_ms = DescribeCertificate(*authority).not_after_ms;
    authority_not_after_ms_ = std::min(authority_not_after_ms_.value_or(end_ms), end_ms);
  }
  return {};
}

bool TlsContext::Names(const std::string& host) const {
  X509* const own = SSL_CTX_get0_certificate(context_);
  return own != nullptr && IsValidFor(*own, host);
}

bool TlsContext::TrustsAllOf(const TlsContext& earlier) const {
  return std::ranges::includes(authorities_, earlier.authorities_);
}

std::int64_t TlsContext::chain_not_after_ms() const {
  std::int64_t out = certificate_.not_after_ms;
  for (const Certificate& each : chain_) out = std::min(out, each.not_after_ms);
  return out;
}

Status TlsContext::CheckChainValidNow(const std::string& name) const {
  if (const X509* const own = SSL_CTX_get0_certificate(context_))
    KRONIKA_TRY(CheckValidNow(*own, name));
  STACK_OF(X509)* others = nullptr;
  SSL_CTX_get0_chain_certs(context_, &others);
  for (int i = 0; i < sk_X509_num(others); ++i) {
    if (const Status valid = CheckValidNow(*sk_X509_value(others, i), name); !valid) {
      return Refuse(
          name,
          fmt::format(
              "certificate {} of the chain: {}, or remove it from the file if no client needs it",
              i + 2, valid.error().text));
    }
  }
  return {};
}

Status TlsContext::CheckTrustsItself() const {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context_, &chain);
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
    KRONIKA_CHECK(check != nullptr);
    if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context_),
                            SSL_CTX_get0_certificate(context_), chain) != 1 ||
        X509_STORE_CTX_set_purpose(check.get(), purpose) != 1 ||
        X509_verify_cert(check.get()) != 1) {
      return Refuse(
          "", fmt::format("cannot verify the certificate of {} against the CA: {}",
                          certificate_.subject,
                          X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()))));
    }
  }
  return {};
}

Result<TlsSession> TlsContext::NewSession(const TlsRole& role) const {
  TlsSession session(SSL_new(context_));
  if (!session) return Refuse("OpenSSL", TakeError());
  int verify = SSL_VERIFY_PEER;
  if (role.dials) {
    SSL_set_connect_state(session.get());
    KRONIKA_TRY(ExpectHost(session.get(), role));
    if (role.http2 && SSL_set_alpn_protos(session.get(), kHttp2, sizeof kHttp2) != 0)
      return Refuse("OpenSSL", TakeError());
  } else {
    SSL_set_accept_state(session.get());
    if (role.http2) SSL_set_app_data(session.get(), session.get());
    if (role.client_auth == ClientAuth::kNone) verify = SSL_VERIFY_NONE;
    if (role.client_auth == ClientAuth::kRequired) verify |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  SSL_set_verify(session.get(), verify, nullptr);
  return session;
}

}  // namespace kronika
