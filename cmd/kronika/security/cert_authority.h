// CertAuthority: signs new keys with OpenSSL, for `kronika cert`. Texts are PEM; no file is used.
//
// Main thread. Source: RFC 5280. Keys are ECDSA P-256 in PKCS#8, without a password.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/crypto/certificate.h"
#include "base/result.h"

struct evp_pkey_st;

namespace kronika::cmd {

inline constexpr int kAuthorityDays = 3650;

enum class CertUse : std::uint8_t { kAuthority, kServer, kClient, kPeer };

struct CertRequest {
  CertUse use = CertUse::kClient;
  std::string common_name;
  std::vector<std::string> hosts = {};  // names and IP addresses
  std::string uri = {};
  int days = 0;  // but no longer than the authority holds
};

struct CertPair {
  std::string certificate;
  std::string key;
};

// kInvalidArgument unless it is an IP address that can be dialled, or a DNS name.
Status CheckCertHost(const std::string& host);

class CertAuthority {
 public:
  static Result<CertPair> Create(const std::string& common_name);
  // kInvalidArgument: no PEM, no authority, another one's key, or expired.
  static Result<CertAuthority> Open(const CertPair& pair);

  Result<CertPair> Issue(const CertRequest& request) const;
  // kInvalidArgument unless this authority signed it; it may have expired.
  Result<Certificate> Recognize(const std::string& certificate) const;
  // The certificates of its file, without anything else that the file holds.
  const std::string& certificates() const { return certificates_; }

 private:
  std::shared_ptr<x509_st> certificate_;  // null while an authority signs itself
  std::shared_ptr<evp_pkey_st> key_;
  std::string certificates_;
};

}  // namespace kronika::cmd
