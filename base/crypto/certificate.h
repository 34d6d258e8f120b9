// Certificate: what the broker needs to know of an X.509 certificate, as plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

struct x509_st;

namespace kronika {

struct Certificate {
  // RFC 2253, as Java's X500Principal.getName() prints it: Kafka's principals are made from that.
  std::string subject = {};
  std::string issuer = {};
  std::string serial = {};              // hexadecimal, in capitals
  std::vector<std::string> hosts = {};  // alternative names: DNS names and IP addresses
  std::vector<std::string> uris = {};   // alternative names: URIs
  std::int64_t not_before_ms = 0;       // since 1970
  std::int64_t not_after_ms = 0;
};

// Any thread.
Certificate DescribeCertificate(const x509_st& certificate);
// For a name or an IP address, by the rules of a handshake: no wildcard for a part of a label.
bool IsValidFor(x509_st& certificate, const std::string& host);
// "2031-05-01 12:00:00 UTC".
std::string CertificateTime(std::int64_t ms);

}  // namespace kronika
