// See cert_folder.h.
#include "cmd/kronika/security/cert_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>

#include "base/crypto/secret.h"
#include "base/descriptor.h"
#include "base/disk/read_file.h"
#include "base/text/utf8.h"
#include "cmd/cli/small_files.h"
#include "raft/peers/peer_name.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kCommonNameBytesMax = 64;  // RFC 5280, ub-common-name
constexpr const char* kClusterFile = "cluster-id";

bool NameIsTaken(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

template <class T>
Result<T> At(const fs::path& path, Result<T> result) {
  if (!result) result.error().where = path;
  return result;
}

Result<Certificate> ReadIssued(const CertAuthority& authority, const fs::path& path) {
  KRONIKA_ASSIGN(const auto text, ReadTextFile(path));
  return At(path, authority.Recognize(text));
}

// Java reads a properties file as Latin-1 with escapes.
std::string PropertyOf(const fs::path& path) {
  std::error_code ignored;
  const fs::path whole = ToUtf8(fs::absolute(path, ignored).lexically_normal().string());
  std::string out;
  for (const char16_t unit : whole.u16string()) {
    const bool plain = unit >= ' ' && unit <= '~' && unit != '\\';
    out += plain ? std::string(1, static_cast<char>(unit)) : fmt::format("\\u{:04x}", +unit);
  }
  return out;
}

std::string ClientProperties(const fs::path& folder) {
  return fmt::format(
      "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={}\n"
      "ssl.keystore.type=PEM\nssl.keystore.location={}\n",
      PropertyOf(folder / "ca.pem"), PropertyOf(folder / "keystore.pem"));
}

Status MakeFolders(const fs::path& folder, std::vector<fs::path>& made) {
  fs::path path;
  for (const fs::path& part : folder) {
    if (NameIsTaken(path /= part)) continue;
    if (::mkdir(path.c_str(), 0700) != 0) return FileFailure(path);
    made.push_back(path);
  }
  return {};
}

Status WriteNew(const fs::path& path, std::string_view text, mode_t mode,
                std::vector<fs::path>& made) {
  KRONIKA_TRY(MakeFolders(path.parent_path(), made));
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file.valid()) return FileFailure(path);
  made.push_back(path);
  while (!text.empty()) {
    const ssize_t written = ::write(file.get(), text.data(), text.size());
    if (written < 0) return FileFailure(path);
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  if (::fsync(file.get()) != 0) return FileFailure(path);
  return {};
}

Result<std::string> ReadCluster(const fs::path& dir, const std::optional<Uuid>& wanted) {
  KRONIKA_ASSIGN(const auto text, ReadTextFile(dir / kClusterFile));
  KRONIKA_ASSIGN(const auto found,
                 At(dir / kClusterFile, Uuid::Parse(text.substr(0, text.find('\n')))));
  if (!wanted || *wanted == found) return found.ToString();
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the CAs belong to cluster {}, but the founding text is for cluster {}: "
                          "specify another --dir",
                          found.ToString(), wanted->ToString()),
              dir);
}

}  // namespace

std::string CertHolder::FolderName() const {
  return broker == kNoBroker ? "client-" + client : fmt::format("broker-{}", broker.value);
}

Status CheckClientName(const std::string& name) {
  const bool plain = std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-@").contains(c);
  });
  if (plain && !name.empty() && name.size() <= kCommonNameBytesMax) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      fmt::format("{:?} is not a valid client name: use 1 to {} letters, digits and . _ - @", name,
                  kCommonNameBytesMax));
}

Result<CertFolder> CertFolder::Open(const fs::path& dir, std::optional<Uuid> cluster) {
  CertFolder out;
  const auto own_files = {"ca.pem", "ca.key", "peer-ca.pem", "peer-ca.key", kClusterFile};
  out.is_new_ = std::ranges::none_of(own_files, [&](auto name) { return NameIsTaken(dir / name); });
  if (out.is_new_ && !cluster) {
    return Fail(ErrorCode::kNotFound,
                "cannot read a CA from this directory; `kronika cert create --founding FILE` "
                "creates a cluster's first certificates",
                dir);
  }
  KRONIKA_ASSIGN(const auto id, out.is_new_ ? Result<std::string>(cluster->ToString())
                                            : ReadCluster(dir, cluster));
  out.cluster_ = id;
  if (out.is_new_) out.files_.push_back({dir / kClusterFile, id + "\n"});
  KRONIKA_ASSIGN(out.clients_, out.Authority(dir / "ca", "clients"));
  out.peers_ = out.Authority(dir / "peer-ca", "peers");
  return out;
}

Result<CertAuthority> CertFolder::Authority(const fs::path& stem, std::string_view role) {
  if (is_new_) {
    // An authority and its successor stand in one file for a while: their names differ.
    KRONIKA_ASSIGN(const auto pair,
                   CertAuthority::Create(
                       fmt::format("Kronika {} {} {}", role, cluster_, RandomLettersAndDigits(8))));
    AddPair(stem, pair);
    return CertAuthority::Open(pair);
  }
  KRONIKA_ASSIGN(const auto certificate, ReadTextFile(stem.string() + ".pem"));
  KRONIKA_ASSIGN(const auto key, ReadTextFile(stem.string() + ".key"));
  return At(stem.string() + ".pem", CertAuthority::Open({.certificate = certificate, .key = key}));
}

Result<CertHolder> CertFolder::HolderOf(const fs::path& folder) const {
  if (NameIsTaken(folder / "client.pem")) {
    KRONIKA_ASSIGN(const auto client, ReadIssued(clients_, folder / "client.pem"));
    const std::string name = client.subject.substr(client.subject.starts_with("CN=") ? 3 : 0);
    KRONIKA_TRY(At(folder, CheckClientName(name)));
    return CertHolder{.client = name};
  }
  if (!NameIsTaken(folder / "server.pem"))
    return Fail(ErrorCode::kNotFound, "not a directory that contains server.pem or client.pem",
                folder);
  if (!peers_) return std::unexpected(peers_.error());
  KRONIKA_ASSIGN(const auto server, ReadIssued(clients_, folder / "server.pem"));
  KRONIKA_ASSIGN(const auto peer, ReadIssued(*peers_, folder / "peer.pem"));
  KRONIKA_ASSIGN(const auto broker, At(folder / "peer.pem", raft::BrokerNamedBy(peer, cluster_)));
  return CertHolder{.broker = broker, .hosts = server.hosts};
}

void CertFolder::AddPair(const fs::path& stem, const CertPair& pair) {
  files_.push_back({.path = stem.string() + ".pem", .text = pair.certificate});
  files_.push_back({.path = stem.string() + ".key", .text = pair.key, .secret = true});
}

Status CertFolder::AddPeer(BrokerId broker, const fs::path& folder, int days) {
  if (!peers_) return std::unexpected(peers_.error());
  KRONIKA_ASSIGN(const auto pair,
                 peers_->Issue({.use = CertUse::kPeer,
                                .common_name = fmt::format("peer {} of {}", broker.value, cluster_),
                                .uri = raft::PeerUri(cluster_, broker),
                                .days = days}));
  AddPair(folder / "peer", pair);
  files_.push_back({folder / "peer-ca.pem", peers_->certificates()});
  return {};
}

Result<std::int64_t> CertFolder::Add(const CertHolder& holder, const fs::path& to, int days) {
  const fs::path folder = to / holder.FolderName();
  if (NameIsTaken(folder)) {
    return Fail(ErrorCode::kAlreadyExists,
                "already exists and is never overwritten: specify another directory with --to",
                folder);
  }
  if (std::ranges::find(files_, folder / "ca.pem", &NewFile::path) != files_.end())
    return Fail(ErrorCode::kAlreadyExists, "the certificate is requested twice", folder);
  const bool serves = holder.broker != kNoBroker;
  KRONIKA_ASSIGN(
      const auto pair,
      clients_.Issue(
          {.use = serves ? CertUse::kServer : CertUse::kClient,
           .common_name = serves ? fmt::format("broker {}", holder.broker.value) : holder.client,
           .hosts = holder.hosts,
           .days = days}));
  AddPair(folder / (serves ? "server" : "client"), pair);
  files_.push_back({folder / "ca.pem", clients_.certificates()});
  if (serves) {
    KRONIKA_TRY(AddPeer(holder.broker, folder, days));
  } else {
    files_.push_back(
        {.path = folder / "keystore.pem", .text = pair.key + pair.certificate, .secret = true});
    files_.push_back({folder / "client.properties", ClientProperties(folder)});
  }
  KRONIKA_ASSIGN(const auto made, clients_.Recognize(pair.certificate));
  return made.not_after_ms;
}

Status CertFolder::Write() const {
  std::vector<fs::path> made;
  for (const NewFile& file : files_) {
    Status written = WriteNew(file.path, file.text, file.secret ? 0600 : 0644, made);
    if (written) continue;
    std::error_code ignored;
    for (; !made.empty(); made.pop_back()) fs::remove(made.back(), ignored);
    return written;
  }
  return {};
}

}  // namespace kronika::cmd
