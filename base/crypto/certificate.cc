// Names as Java prints them. OpenSSL's own RFC 2253 form differs in keywords, escapes and the order
// within a part, and an ACL that was written for Kafka would not match it.
#include "base/crypto/certificate.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <span>

#include "base/crypto/certificate_file.h"
#include "base/crypto/openssl.h"

namespace kronika {
namespace {

struct Keyword {
  int nid;
  std::string_view text;
};
// RFC 2253, 2.3.
constexpr Keyword kKeywords[] = {{NID_commonName, "CN"},
                                 {NID_countryName, "C"},
                                 {NID_localityName, "L"},
                                 {NID_stateOrProvinceName, "ST"},
                                 {NID_organizationName, "O"},
                                 {NID_organizationalUnitName, "OU"},
                                 {NID_streetAddress, "STREET"},
                                 {NID_domainComponent, "DC"},
                                 {NID_userId, "UID"}};
constexpr int kTextTypes[] = {V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING,
                              V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};

std::span<const unsigned char> BytesOf(const ASN1_STRING* value) {
  return {ASN1_STRING_get0_data(value), static_cast<std::size_t>(ASN1_STRING_length(value))};
}

std::optional<std::string> TextOf(const ASN1_STRING* value) {
  if (std::ranges::count(kTextTypes, ASN1_STRING_type(value)) == 0) return std::nullopt;
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, value);
  if (size < 0) return std::nullopt;
  std::string out(bytes, bytes + size);
  OPENSSL_free(bytes);
  return out;
}

std::string Escaped(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \r");
  const std::size_t last = text.find_last_not_of(" \r");
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(text[i])) out += '\\';
    out += text[i] == '\0' ? "\\00" : text.substr(i, 1);
  }
  return out;
}

std::string EncodedInHex(const ASN1_STRING* value) {
  unsigned char* bytes = nullptr;
  const int size = std::max(i2d_ASN1_PRINTABLE(value, &bytes), 0);
  std::string out = "#";
  for (int i = 0; i < size; ++i) out += fmt::format("{:02x}", bytes[i]);
  OPENSSL_free(bytes);
  return out;
}

std::string Dotted(const ASN1_OBJECT* type) {
  const int size = std::max(OBJ_obj2txt(nullptr, 0, type, 1), 0);
  std::string out(static_cast<std::size_t>(size), '\0');
  OBJ_obj2txt(out.data(), size + 1, type, 1);
  return out;
}

std::string Attribute(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const auto* const keyword = std::ranges::find(kKeywords, OBJ_obj2nid(type), &Keyword::nid);
  if (keyword == std::end(kKeywords))
    return fmt::format("{}={}", Dotted(type), EncodedInHex(value));
  const auto text = TextOf(value);
  return fmt::format("{}={}", keyword->text, text ? Escaped(*text) : EncodedInHex(value));
}

// The last part comes first; attributes within a part keep their order.
std::string NameText(const X509_NAME* name) {
  std::vector<std::string> parts;
  int previous = -1;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    if (X509_NAME_ENTRY_set(entry) == previous) {
      parts.back().append("+").append(Attribute(entry));
    } else {
      parts.push_back(Attribute(entry));
    }
    previous = X509_NAME_ENTRY_set(entry);
  }
  std::string out;
  for (auto part = parts.rbegin(); part != parts.rend(); ++part)
    out.append(out.empty() ? "" : ",").append(*part);
  return out;
}

std::int64_t MsOf(const ASN1_TIME* time) {
  std::tm parts = {};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? std::int64_t{::timegm(&parts)} * 1000 : 0;
}

void AddAlternativeName(const GENERAL_NAME& name, Certificate& out) {
  if (name.type == GEN_DNS || name.type == GEN_URI) {
    const auto text = BytesOf(name.d.ia5);
    // A resolver would read a DNS name only up to a zero byte.
    if (name.type == GEN_DNS && std::ranges::contains(text, 0)) return;
    (name.type == GEN_DNS ? out.hosts : out.uris).emplace_back(text.begin(), text.end());
  } else if (name.type == GEN_IPADD) {
    const auto address = BytesOf(name.d.ip);
    if (address.size() != sizeof(in_addr) && address.size() != sizeof(in6_addr)) return;
    char text[INET6_ADDRSTRLEN] = {};
    ::inet_ntop(address.size() == sizeof(in_addr) ? AF_INET : AF_INET6, address.data(), text,
                sizeof text);
    out.hosts.emplace_back(text);
  }
}

}  // namespace

Certificate DescribeCertificate(const X509& certificate) {
  Certificate out{.subject = NameText(X509_get_subject_name(&certificate)),
                  .issuer = NameText(X509_get_issuer_name(&certificate)),
                  .not_before_ms = MsOf(X509_get0_notBefore(&certificate)),
                  .not_after_ms = MsOf(X509_get0_notAfter(&certificate))};
  for (const unsigned char byte : BytesOf(X509_get0_serialNumber(&certificate)))
    out.serial += fmt::format("{:02X}", byte);
  const openssl::Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i)
    AddAlternativeName(*sk_GENERAL_NAME_value(names.get(), i), out);
  return out;
}

bool IsValidFor(X509& certificate, const std::string& host) {
  const int as_address = X509_check_ip_asc(&certificate, host.c_str(), 0);  // negative: it is none
  if (as_address >= 0) return as_address == 1;
  return X509_check_host(&certificate, host.c_str(), host.size(),
                         X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) == 1;
}

std::string CertificateTime(std::int64_t ms) {
  const std::time_t seconds = ms / 1000;
  std::tm parts = {};
  ::gmtime_r(&seconds, &parts);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

std::optional<Certificate> ReadFirstCertificate(const std::string& path) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), &BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> first(
      file ? PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr) : nullptr, &X509_free);
  ERR_clear_error();
  return first ? std::optional(DescribeCertificate(*first)) : std::nullopt;
}

}  // namespace kronika
