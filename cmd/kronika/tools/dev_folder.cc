// See dev_folder.h.
#include "cmd/kronika/tools/dev_folder.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/disk/read_file.h"
#include "base/rng.h"
#include "cmd/cli/small_files.h"
#include "cmd/kronika/tools/child_process.h"
#include "metadata/identity/identity.h"

namespace kronika::cmd {
namespace {

constexpr char kNodeFile[] = "/dev.yaml";
constexpr char kFounding[] = "/dev.founding";
constexpr char kFoundingDraft[] = "/dev.founding.new";

constexpr std::string_view kNodeFileText =
    R"(# The node file of every broker of `kronika dev`, which adds ids, folders and ports.
# Changes count from the next start; `kronika config keys` lists the keys.

# The smallest journal, since a new broker writes all of it before it is ready.
journal_files: 4
journal_file_bytes: 16MiB
disk_reserve_bytes: 64MiB
broker_defaults:
  # A new consumer group reads at once.
  group.initial.rebalance.delay.ms: 0
  offsets.topic.num.partitions: 3
)";

bool Exists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

Status WriteFoundingText(const std::string& path, const std::vector<DevBroker>& brokers) {
  std::vector<metadata::FoundingBroker> founders;
  for (const auto& each : brokers)
    founders.push_back({.broker = BrokerId{each.id}, .peer = each.peer});
  SeededRng rng(SystemEntropy());
  KRONIKA_ASSIGN(const auto text, metadata::Found(std::move(founders), rng));
  return WriteSmallFile(path, metadata::PrintFoundingText(text));
}

}  // namespace

Result<DevFolder> DevFolder::Open(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  std::string whole = error ? "" : std::filesystem::canonical(path, error).string();
  if (error) {
    return Fail(ErrorCode::kIo,
                "cannot create the directory: " + error.message() + "; specify another with --dir",
                path);
  }
  auto lock = LockFile::Acquire(whole + "/dev.lock");
  if (lock) return DevFolder(std::move(whole), std::move(*lock));
  if (lock.error().code != ErrorCode::kBusy) return std::unexpected(lock.error());
  return Fail(ErrorCode::kBusy,
              "the directory is " + lock.error().text +
                  ", another `kronika dev`: stop that, or specify another --dir and other ports",
              whole);
}

Result<std::size_t> DevFolder::CountBrokers() const {
  const std::string file = path_ + (Exists(path_ + kFounding) ? kFounding : kFoundingDraft);
  if (!Exists(file)) return 0;
  KRONIKA_ASSIGN(const auto text, ReadTextFile(file));
  const auto founding = metadata::ParseFoundingText(text);
  if (!founding) return Fail(founding.error().code, founding.error().text, file);
  return founding->voters.size() + founding->others.size();
}

std::string DevFolder::DataOf(const DevBroker& broker) const {
  return fmt::format("{}/broker-{}", path_, broker.id);
}

std::vector<std::string> DevFolder::Words(std::string command, const DevBroker& broker,
                                          const std::vector<DevBroker>& all) const {
  std::string peers;
  for (const auto& each : all)
    peers += fmt::format("{}{}@{}", peers.empty() ? "" : ",", each.id, each.peer.Describe());
  const std::string listener = "PLAINTEXT://" + broker.kafka.Describe();
  std::vector<std::string> out{std::move(command), "--config", path_ + kNodeFile};
  if (out.front() == "start") out.emplace_back("--dev");
  for (const std::string& setting :
       {"node_id=" + std::to_string(broker.id), "data_dir=" + DataOf(broker),
        "listeners=" + listener, "advertised_listeners=PLAINTEXT://" + broker.advertised.Describe(),
        "peer_listener=" + broker.peer.Describe(), "admin_listener=" + broker.admin.Describe(),
        "schema_registry_listener=" + (broker.registry ? broker.registry->Describe() : ""),
        "cluster_peers=" + peers, std::string("log_file=")})
    out.insert(out.end(), {"--set", setting});
  if (!broker.kafka.loopback())
    out.insert(out.end(), {"--set", "allow_insecure=PLAINTEXT,registry"});
  return out;
}

Status DevFolder::Found(const std::vector<DevBroker>& brokers) const {
  const std::string draft = path_ + kFoundingDraft;
  if (!Exists(draft)) KRONIKA_TRY(WriteFoundingText(draft, brokers));
  for (const auto& broker : brokers) {
    auto words = Words("format", broker, brokers);
    words.insert(words.end(), {"--from", draft});
    KRONIKA_ASSIGN(const auto child, ChildProcess::Start(std::move(words), LogOf(broker)));
    if (child->Wait()) continue;
    return Fail(ErrorCode::kUnavailable,
                fmt::format("formatting broker {} {}", broker.id, child->DescribeEnd()));
  }
  if (std::rename(draft.c_str(), (path_ + kFounding).c_str()) != 0) return FileFailure(draft);
  return {};
}

Status DevFolder::Prepare(const std::vector<DevBroker>& brokers) const {
  if (!Exists(path_ + kNodeFile)) KRONIKA_TRY(WriteSmallFile(path_ + kNodeFile, kNodeFileText));
  if (!Exists(path_ + kFounding)) KRONIKA_TRY(Found(brokers));
  std::error_code ignored;  // no error, because the text of such a cluster names no user
  std::filesystem::permissions(
      path_ + kFounding, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write,
      ignored);
  for (const auto& broker : brokers) {
    if (Exists(DataOf(broker))) continue;
    return Fail(
        ErrorCode::kNotFound,
        "the broker's data directory is missing: restore it, or start over with an empty --dir",
        DataOf(broker));
  }
  return {};
}

}  // namespace kronika::cmd
