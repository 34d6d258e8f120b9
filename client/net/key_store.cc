// See key_store.h.
#include "client/net/key_store.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <cctype>

#include "base/crypto/openssl.h"

namespace kronika::client {
namespace {

using openssl::Owned;

constexpr std::string_view kBegin = "-----BEGIN ", kEnd = "-----END ", kDashes = "-----";
constexpr std::string_view kJksMagic = "\xFE\xED\xFE\xED", kJceksMagic = "\xCE\xCE\xCE\xCE";
constexpr std::size_t kPemColumns = 64;

std::unexpected<Error> Unusable(const KeyStore& store, const std::string& why) {
  return Fail(ErrorCode::kInvalidArgument, store.name + ": " + why);
}

// PEM inside a properties file has lost its line ends, which OpenSSL needs.
std::string PemBlock(const std::string& label, std::string body) {
  std::string out = "-----BEGIN " + label + "-----";
  if (body.contains(':')) {  // an encrypted key of the old kind, with header lines
    out += body;
  } else {
    std::erase_if(body, [](unsigned char letter) { return std::isspace(letter) != 0; });
    out += '\n';
    for (std::size_t at = 0; at < body.size(); at += kPemColumns)
      out += body.substr(at, kPemColumns) + '\n';
  }
  return out + "-----END " + label + "-----\n";
}

Result<std::string> MendPem(const KeyStore& store) {
  std::string out;
  const std::string& text = store.content;
  for (auto at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
    at += kBegin.size();
    const auto dashes = text.find(kDashes, at);
    const auto body = dashes == std::string::npos ? dashes : dashes + kDashes.size();
    const auto end = text.find(kEnd, body);
    if (end == std::string::npos) {
      return Unusable(store,
                      "the PEM text has no END line; in a properties file, each of its lines but "
                      "the last ends with a backslash");
    }
    out += PemBlock(text.substr(at, dashes - at), text.substr(body, end - body));
  }
  return out;
}

Result<std::string> OpenPkcs12(const KeyStore& store, PKCS12* bundle) {
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  const auto parse = [&] {
    return PKCS12_parse(bundle, store.password.c_str(), &key, &own, &others) == 1;
  };
  if (!parse()) {
    // Java 8 and OpenSSL 1 encrypt their stores with RC2.
    const Owned<OSSL_PROVIDER, OSSL_PROVIDER_unload> legacy(
        OSSL_PROVIDER_try_load(nullptr, "legacy", 1));
    if (!parse()) {
      return Unusable(store,
                      "the password of this PKCS12 store is missing or wrong "
                      "(ssl.truststore.password, ssl.keystore.password)");
    }
  }
  const Owned<BIO, BIO_free> pem(BIO_new(BIO_s_mem()));
  if (key != nullptr)
    PEM_write_bio_PrivateKey(pem.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  if (own != nullptr) PEM_write_bio_X509(pem.get(), own);
  for (int i = 0; i < sk_X509_num(others); ++i)
    PEM_write_bio_X509(pem.get(), sk_X509_value(others, i));
  EVP_PKEY_free(key);
  X509_free(own);
  sk_X509_pop_free(others, X509_free);
  std::string out(BIO_ctrl_pending(pem.get()), '\0');
  if (BIO_read(pem.get(), out.data(), static_cast<int>(out.size())) <= 0)
    return Unusable(store, "the key store or trust store is empty");
  return out;
}

}  // namespace

Result<std::string> PemOf(const KeyStore& store) {
  if (store.content.empty()) return std::string();
  if (store.content.starts_with(kJksMagic) || store.content.starts_with(kJceksMagic)) {
    return Unusable(
        store,
        "only Java reads JKS stores; convert it with `keytool -importkeystore -srckeystore '" +
            store.name + "' -destkeystore '" + store.name +
            ".p12' -deststoretype PKCS12` and name the new file");
  }
  if (store.content.contains(kBegin)) return MendPem(store);
  const auto* bytes = reinterpret_cast<const unsigned char*>(store.content.data());
  const Owned<PKCS12, PKCS12_free> bundle(
      d2i_PKCS12(nullptr, &bytes, static_cast<long>(store.content.size())));
  if (bundle) return OpenPkcs12(store, bundle.get());
  return Unusable(store, "this is neither PEM nor PKCS12");
}

}  // namespace kronika::client
