// See key_store.h.
#include "cmd/client/key_store.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <cctype>

namespace kronika::client {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ", kEnd = "-----END ", kDashes = "-----";
constexpr std::string_view kJksMagic = "\xFE\xED\xFE\xED", kJceksMagic = "\xCE\xCE\xCE\xCE";
constexpr std::size_t kPemColumns = 64;

std::unexpected<Error> Unusable(const KeyStore& store, const std::string& why) {
  return Fail(ErrorCode::kInvalidArgument, store.name + ": " + why);
}

std::shared_ptr<BIO> ReaderOf(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free};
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

Result<StoreContent> OpenPem(const KeyStore& store, bool with_key) {
  StoreContent out;
  const std::string& text = store.content;
  std::string password = store.password;  // given even if empty, or OpenSSL would prompt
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
    const std::string label = text.substr(at, dashes - at);
    const std::string block = PemBlock(label, text.substr(body, end - body));
    if (label.ends_with("CERTIFICATE")) {
      X509* read = PEM_read_bio_X509_AUX(ReaderOf(block).get(), nullptr, nullptr, password.data());
      if (read == nullptr) return Unusable(store, "a certificate in it is damaged");
      out.certificates.emplace_back(read, &X509_free);
    } else if (with_key && label.ends_with("PRIVATE KEY")) {
      out.key.reset(
          PEM_read_bio_PrivateKey(ReaderOf(block).get(), nullptr, nullptr, password.data()),
          &EVP_PKEY_free);
      if (out.key) continue;
      return Unusable(store, block.contains("ENCRYPTED")
                                 ? "the key is encrypted, and ssl.key.password is missing or wrong"
                                 : "the key is damaged");
    }
  }
  return out;
}

Result<StoreContent> OpenPkcs12(const KeyStore& store, PKCS12* bundle) {
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  const auto parse = [&] {
    return PKCS12_parse(bundle, store.password.c_str(), &key, &own, &others) == 1;
  };
  if (!parse()) {
    // Java 8 and OpenSSL 1 encrypt their stores with RC2.
    const std::unique_ptr<OSSL_PROVIDER, decltype(&OSSL_PROVIDER_unload)> legacy(
        OSSL_PROVIDER_try_load(nullptr, "legacy", 1), &OSSL_PROVIDER_unload);
    if (!parse()) {
      return Unusable(store,
                      "the password of this PKCS12 store is missing or wrong "
                      "(ssl.truststore.password, ssl.keystore.password)");
    }
  }
  StoreContent out;
  out.key.reset(key, &EVP_PKEY_free);
  if (own != nullptr) out.certificates.emplace_back(own, &X509_free);
  while (X509* next = sk_X509_shift(others)) out.certificates.emplace_back(next, &X509_free);
  sk_X509_free(others);
  return out;
}

}  // namespace

Result<StoreContent> OpenStore(const KeyStore& store, bool with_key) {
  if (store.content.starts_with(kJksMagic) || store.content.starts_with(kJceksMagic)) {
    return Unusable(
        store,
        "only Java reads JKS stores; convert it with `keytool -importkeystore -srckeystore '" +
            store.name + "' -destkeystore '" + store.name +
            ".p12' -deststoretype PKCS12` and name the new file");
  }
  if (store.content.contains(kBegin)) return OpenPem(store, with_key);
  const std::shared_ptr<PKCS12> bundle(d2i_PKCS12_bio(ReaderOf(store.content).get(), nullptr),
                                       &PKCS12_free);
  if (bundle) return OpenPkcs12(store, bundle.get());
  return Unusable(store, "this is neither PEM nor PKCS12");
}

}  // namespace kronika::client
