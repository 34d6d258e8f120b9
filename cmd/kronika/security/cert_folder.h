// CertFolder: the files of `kronika cert`. Main thread; blocks.
//
//   DIR/ca.{pem,key}  peer-ca.{pem,key}  cluster-id
//   TO/broker-ID/     ca.pem  server.{pem,key}  peer-ca.pem  peer.{pem,key}
//   TO/client-NAME/   ca.pem  client.{pem,key}  keystore.pem  client.properties
//
// 1. Nothing is written before Write(), which replaces no file, and takes its own back if it fails.
// 2. New folders and files with a key are their owner's alone from the first moment.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cmd/kronika/security/cert_authority.h"

namespace kronika::cmd {

// Whom a folder of certificates is for: a broker, or else a client.
struct CertHolder {
  BrokerId broker = kNoBroker;
  std::vector<std::string> hosts = {};  // of a broker
  std::string client = {};

  std::string FolderName() const;
};

// kInvalidArgument unless it can stand in a path and, as it is, in a principal.
Status CheckClientName(const std::string& name);

class CertFolder {
 public:
  // With `cluster`, a folder without authorities gets new ones. kNotFound, kInvalidArgument, kIo.
  static Result<CertFolder> Open(const std::filesystem::path& dir, std::optional<Uuid> cluster);

  // Of a folder that these authorities have made.
  Result<CertHolder> HolderOf(const std::filesystem::path& folder) const;
  // The end of its validity, in milliseconds since 1970. kAlreadyExists.
  Result<std::int64_t> Add(const CertHolder& holder, const std::filesystem::path& to, int days);
  Status Write() const;

  bool is_new() const { return is_new_; }

 private:
  struct NewFile {
    std::filesystem::path path;
    std::string text;
    bool secret = false;
  };

  Result<CertAuthority> Authority(const std::filesystem::path& stem, std::string_view role);
  void AddPair(const std::filesystem::path& stem, const CertPair& pair);
  Status AddPeer(BrokerId broker, const std::filesystem::path& folder, int days);

  bool is_new_ = false;
  std::string cluster_;
  CertAuthority clients_;
  // Clients' certificates can be made while the peers' key is kept elsewhere.
  Result<CertAuthority> peers_;
  std::vector<NewFile> files_;
};

}  // namespace kronika::cmd
