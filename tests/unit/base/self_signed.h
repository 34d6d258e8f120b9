// A fresh certificate for "localhost" that is its own authority.
#pragma once

#include <gtest/gtest.h>
#include <openssl/pem.h>

#include <string>
#include <vector>

#include "base/crypto/openssl.h"
#include "base/crypto/tls_context.h"

namespace kronika {

struct NameAttribute {
  const char* type;
  std::string value;
  bool joins_previous = false;
};

struct SelfSigned {
  std::vector<NameAttribute> subject = {{"CN", "localhost"}};  // in the order of the encoding
  long from_seconds = -3600;
  long until_seconds = 3600;
  std::size_t rsa_bits = 0;  // 0: an elliptic curve
  std::string password = {};

  TlsPem Make() const {
    const openssl::Owned<EVP_PKEY, EVP_PKEY_free> key(
        rsa_bits > 0 ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits)
                     : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
    const openssl::Owned<X509, X509_free> certificate(X509_new());
    X509_NAME* const name = X509_get_subject_name(certificate.get());
    for (const auto& each : subject) {
      EXPECT_EQ(1, X509_NAME_add_entry_by_txt(
                       name, each.type, MBSTRING_UTF8,
                       reinterpret_cast<const unsigned char*>(each.value.data()),
                       static_cast<int>(each.value.size()), -1, each.joins_previous ? -1 : 0));
    }
    X509_set_issuer_name(certificate.get(), name);
    X509_gmtime_adj(X509_getm_notBefore(certificate.get()), from_seconds);
    X509_gmtime_adj(X509_getm_notAfter(certificate.get()), until_seconds);
    X509_set_pubkey(certificate.get(), key.get());
    X509_sign(certificate.get(), key.get(), EVP_sha256());
    const openssl::Owned<BIO, BIO_free> text(BIO_new(BIO_s_mem()));
    const auto take = [&] {
      std::string out(BIO_ctrl_pending(text.get()), '\0');
      BIO_read(text.get(), out.data(), static_cast<int>(out.size()));
      return out;
    };
    PEM_write_bio_X509(text.get(), certificate.get());
    const std::string own = take();
    PEM_write_bio_PKCS8PrivateKey(text.get(), key.get(),
                                  password.empty() ? nullptr : EVP_aes_128_cbc(), password.data(),
                                  static_cast<int>(password.size()), nullptr, nullptr);
    return {.certificate = own, .key = take(), .authority = own};
  }
};

}  // namespace kronika
