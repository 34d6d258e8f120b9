// See cert_authority.h.
#include "cmd/kronika/security/cert_authority.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "base/net/host_port.h"

namespace kronika::cmd {
namespace {

constexpr int kSerialBits = 127;
constexpr long kClocksBehindSeconds = 3600;  // a host whose clock is so late takes it at once
constexpr std::size_t kLabelBytesMax = 63;
constexpr std::size_t kHostBytesMax = 253;

std::shared_ptr<BIO> Reading(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

// Empty if `write` fails.
std::string Written(const std::function<int(BIO*)>& write) {
  const std::shared_ptr<BIO> out(BIO_new(BIO_s_mem()), BIO_free);
  if (!out || write(out.get()) != 1) return {};
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &data));
  return {data, size};
}

// Without it OpenSSL would ask at the terminal.
int NoPassword(char*, int, int, void*) {
  return -1;
}

std::shared_ptr<X509> NextCertificate(BIO* in) {
  return {PEM_read_bio_X509(in, nullptr, NoPassword, nullptr), X509_free};
}

std::string PemOf(const X509* certificate) {
  return Written([&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

bool IsAddress(const std::string& host) {
  const std::shared_ptr<ASN1_OCTET_STRING> bytes(a2i_IPADDRESS(host.c_str()),
                                                 ASN1_OCTET_STRING_free);
  return bytes && host.find_first_not_of("0123456789abcdefABCDEF.:") == std::string::npos;
}

bool IsHostName(std::string_view host) {
  if (host.size() > kHostBytesMax) return false;
  if (host.starts_with("*.")) host.remove_prefix(2);
  if (host.find_first_not_of("0123456789.") == std::string_view::npos) return false;
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  return std::ranges::all_of(std::views::split(host, '.'), [&](const auto& label) {
    return !label.empty() && label.size() <= kLabelBytesMax && std::ranges::all_of(label, fits);
  });
}

// In the language of OpenSSL's x509v3_config.
std::vector<std::pair<int, std::string>> ExtensionsOf(const CertRequest& request) {
  if (request.use == CertUse::kAuthority) {
    return {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
            {NID_key_usage, "critical,keyCertSign,cRLSign"},
            {NID_subject_key_identifier, "hash"}};
  }
  const char* one_end = request.use == CertUse::kServer ? "serverAuth" : "clientAuth";
  std::vector<std::pair<int, std::string>> out{
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, request.use == CertUse::kPeer ? "serverAuth,clientAuth" : one_end},
      {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid"}};
  std::vector<std::string> names;
  for (const auto& host : request.hosts) names.push_back((IsAddress(host) ? "IP:" : "DNS:") + host);
  if (!request.uri.empty()) names.push_back("URI:" + request.uri);
  if (!names.empty())
    out.emplace_back(NID_subject_alt_name, fmt::format("{}", fmt::join(names, ",")));
  return out;
}

bool AddExtensions(X509* made, X509* issuer, const CertRequest& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, made, nullptr, nullptr, 0);
  return std::ranges::all_of(ExtensionsOf(request), [&](const auto& wanted) {
    const std::shared_ptr<X509_EXTENSION> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, wanted.first, wanted.second.c_str()),
        X509_EXTENSION_free);
    return extension && X509_add_ext(made, extension.get(), -1) == 1;
  });
}

bool SetSerial(X509* made) {
  const std::shared_ptr<BIGNUM> serial(BN_new(), BN_free);
  return serial && BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)) != nullptr;
}

bool SetNames(X509* made, const X509* issuer, const std::string& common_name) {
  const std::shared_ptr<X509_NAME> name(X509_NAME_new(), X509_NAME_free);
  const auto* text = reinterpret_cast<const unsigned char*>(common_name.c_str());
  return name &&
         X509_NAME_add_entry_by_NID(name.get(), NID_commonName, MBSTRING_UTF8, text, -1, -1, 0) ==
             1 &&
         X509_set_subject_name(made, name.get()) == 1 &&
         X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1;
}

bool SetValidity(X509* made, const X509* issuer, int days) {
  if (X509_gmtime_adj(X509_getm_notBefore(made), -kClocksBehindSeconds) == nullptr ||
      X509_time_adj_ex(X509_getm_notAfter(made), days, 0, nullptr) == nullptr)
    return false;
  const ASN1_TIME* last = X509_get0_notAfter(issuer);
  return ASN1_TIME_compare(X509_get0_notAfter(made), last) <= 0 ||
         X509_set1_notAfter(made, last) == 1;
}

std::unexpected<Error> LibraryFailure() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return Fail(ErrorCode::kIo, fmt::format("OpenSSL could not create the certificate: {}",
                                          reason != nullptr ? reason : "no reason reported"));
}

}  // namespace

Status CheckCertHost(const std::string& host) {
  if (!HostPort{.host = host}.wildcard() && (IsAddress(host) || IsHostName(host))) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{:?} is not a host name or IP address that clients can connect to; "
                          "specify it without a port",
                          host));
}

Result<CertPair> CertAuthority::Create(const std::string& common_name) {
  return CertAuthority().Issue(
      {.use = CertUse::kAuthority, .common_name = common_name, .days = kAuthorityDays});
}

Result<CertAuthority> CertAuthority::Open(const CertPair& pair) {
  const auto wrong = [](const char* why) { return Fail(ErrorCode::kInvalidArgument, why); };
  CertAuthority out;
  out.key_.reset(PEM_read_bio_PrivateKey(Reading(pair.key).get(), nullptr, NoPassword, nullptr),
                 EVP_PKEY_free);
  if (!out.key_) return wrong("the CA key is not an unencrypted PEM key");
  const auto in = Reading(pair.certificate);
  while (const auto each = NextCertificate(in.get())) {
    out.certificates_ += PemOf(each.get());
    if (X509_check_private_key(each.get(), out.key_.get()) == 1) out.certificate_ = each;
  }
  if (!out.certificate_) return wrong("no certificate in the file matches the CA key");
  if (X509_check_ca(out.certificate_.get()) != 1)
    return wrong("the certificate is not a CA certificate");
  if (X509_cmp_current_time(X509_get0_notAfter(out.certificate_.get())) <= 0)
    return wrong("the CA certificate has expired: create new CAs in an empty --dir");
  return out;
}

Result<CertPair> CertAuthority::Issue(const CertRequest& request) const {
  for (const auto& host : request.hosts) KRONIKA_TRY(CheckCertHost(host));
  const std::shared_ptr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
                                      EVP_PKEY_free);
  const std::shared_ptr<X509> made(X509_new(), X509_free);
  X509* issuer = (certificate_ ? certificate_ : made).get();
  const bool whole = key && made && X509_set_version(made.get(), X509_VERSION_3) == 1 &&
                     X509_set_pubkey(made.get(), key.get()) == 1 && SetSerial(made.get()) &&
                     SetNames(made.get(), issuer, request.common_name) &&
                     SetValidity(made.get(), issuer, request.days) &&
                     AddExtensions(made.get(), issuer, request) &&
                     X509_sign(made.get(), (key_ ? key_ : key).get(), EVP_sha256()) > 0;
  if (!whole) return LibraryFailure();
  const auto write_key = [&](BIO* out) {
    return PEM_write_bio_PKCS8PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  };
  CertPair out{.certificate = PemOf(made.get()), .key = Written(write_key)};
  if (out.certificate.empty() || out.key.empty()) return LibraryFailure();
  return out;
}

Result<Certificate> CertAuthority::Recognize(const std::string& certificate) const {
  const auto read = NextCertificate(Reading(certificate).get());
  if (!read) return Fail(ErrorCode::kInvalidArgument, "not a PEM certificate");
  if (X509_verify(read.get(), key_.get()) != 1)
    return Fail(ErrorCode::kInvalidArgument, "the certificate was not signed by the CA in --dir");
  return DescribeCertificate(*read);
}

}  // namespace kronika::cmd
