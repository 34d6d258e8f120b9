// `kronika dev`: a cluster on one machine to try things on, whose brokers are child processes.
//
// Main thread. A broker that ends before all are ready ends the command, unless no new start would
// help it. Later the others go on, since killing one is how people try a failure.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>

#include "base/plural.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/admin/admin_api.h"
#include "cmd/kronika/tools/child_process.h"
#include "cmd/kronika/tools/dev_folder.h"

namespace kronika::cmd {
namespace {

using client::Milliseconds;

constexpr std::int64_t kNodesMax = 9;
constexpr std::uint16_t kRegistryPort = 8081;
constexpr Milliseconds kLookOften{20};
constexpr Milliseconds kLookSeldom{100};
// Brokers of a call that was just killed hold their ports a moment longer.
constexpr Milliseconds kPortWaitMax{1'000};
constexpr Milliseconds kReadyWaitMax{120'000};
constexpr Milliseconds kStopWaitMax{10'000};

constexpr std::pair<std::string_view, HostPort DevBroker::*> kPorts[] = {
    {"--port", &DevBroker::kafka},
    {"--peer-port", &DevBroker::peer},
    {"--admin-port", &DevBroker::admin}};

HostPort FromThisMachine(const HostPort& listener) {
  return {.host = listener.wildcard() ? "127.0.0.1" : listener.host, .port = listener.port};
}

// "HOST" or "HOST:PORT" of the first broker; the others take the next ports.
Result<HostPort> ReadAdvertised(const Arguments& arguments, const std::vector<DevBroker>& brokers) {
  const HostPort& listens = brokers.front().kafka;
  if (!arguments.Has("--advertise")) return FromThisMachine(listens);
  const std::string& text = arguments.Text("--advertise");
  const bool has_port = text.contains(':') && !text.ends_with(']');
  const auto first = HostPort::Parse(has_port ? text : fmt::format("{}:{}", text, listens.port));
  if (first && !first->wildcard() && first->port > 0 && first->port + brokers.size() <= 65'536 &&
      text.find_first_of(", /") == std::string::npos)
    return *first;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("clients cannot connect to {:?}: specify the HOST or HOST:PORT at which "
                          "they reach the first broker",
                          text),
              "--advertise");
}

Status ReadClientAddresses(const Arguments& arguments, std::vector<DevBroker>& brokers) {
  const std::string& host = arguments.Text("--listen");
  if (in_addr parsed{}; inet_pton(AF_INET, host.c_str(), &parsed) != 1) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{:?} is not an IPv4 address: specify an address of this host or "
                            "0.0.0.0, and set the port with --port",
                            host),
                "--listen");
  }
  for (auto& broker : brokers) broker.kafka.host = host;
  KRONIKA_ASSIGN(auto next, ReadAdvertised(arguments, brokers));
  for (auto& broker : brokers) {
    broker.advertised = next;
    ++next.port;
  }
  return {};
}

// `taken` has the other ports, with their options. The default gives way to them.
Status ReadRegistryAddresses(const Arguments& arguments,
                             const std::map<std::uint16_t, std::string_view>& taken,
                             std::vector<DevBroker>& brokers) {
  const bool chosen = arguments.Has("--registry-port");
  if (chosen && arguments.Text("--registry-port") == "off") return {};
  Result<std::int64_t> first = kRegistryPort;
  if (chosen)
    first = ReadNumber(arguments, "--registry-port",
                       {.first = 1, .last = 65'536 - std::ssize(brokers)});
  if (!first) return std::unexpected(first.error());
  const auto clash = taken.lower_bound(static_cast<std::uint16_t>(*first));
  if (clash != taken.end() && clash->first < *first + std::ssize(brokers)) {
    if (!chosen) return {};
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{} and --registry-port both need port {}: keep them at least {} apart",
                            clash->second, clash->first, brokers.size()));
  }
  for (auto& broker : brokers)
    broker.registry = {.host = broker.kafka.host, .port = static_cast<std::uint16_t>((*first)++)};
  return {};
}

Result<std::vector<DevBroker>> ReadBrokers(const Arguments& arguments, std::size_t nodes_default) {
  Result<std::int64_t> nodes = static_cast<std::int64_t>(nodes_default);
  if (arguments.Has("--nodes"))
    nodes = ReadNumber(arguments, "--nodes", {.first = 1, .last = kNodesMax});
  if (!nodes) return std::unexpected(nodes.error());
  std::vector<DevBroker> out;
  for (int id = 1; id <= *nodes; ++id) out.push_back({.id = id});
  std::map<std::uint16_t, std::string_view> taken;
  for (const auto& [option, field] : kPorts) {
    KRONIKA_ASSIGN(const auto first,
                   ReadNumber(arguments, option, {.first = 1, .last = 65'536 - *nodes}));
    for (auto& broker : out) {
      const auto port = static_cast<std::uint16_t>(first + broker.id - 1);
      broker.*field = {.host = "127.0.0.1", .port = port};
      if (taken.emplace(port, option).second) continue;
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("{} and {} both need port {}: keep them at least {} apart",
                              taken[port], option, port, *nodes));
    }
  }
  KRONIKA_TRY(ReadClientAddresses(arguments, out));
  KRONIKA_TRY(ReadRegistryAddresses(arguments, taken, out));
  return out;
}

// The errno of listening there; 0: it is free.
int TryPort(const HostPort& listener) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return errno;
  const int on = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const sockaddr_in address{.sin_family = AF_INET,
                            .sin_port = htons(listener.port),
                            .sin_addr = {inet_addr(listener.host.c_str())}};
  const bool bound =
      bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  const int error = bound ? 0 : errno;
  close(descriptor);
  return error;
}

// Before any broker starts: another cluster at these ports would answer in its place.
Status CheckPorts(const std::vector<DevBroker>& brokers) {
  const client::Moment deadline = client::Now() + kPortWaitMax;
  std::string problems;
  for (const auto& [option, field] : kPorts) {
    for (const auto& broker : brokers) {
      const HostPort& at = broker.*field;
      while (TryPort(at) == EADDRINUSE && client::Now() < deadline) client::Pause(kLookOften);
      const int error = TryPort(at);
      if (error == 0) continue;
      problems += fmt::format(
          "{}cannot listen on port {} ({}): choose another {}", problems.empty() ? "" : "; ",
          at.port, error == EADDRINUSE ? "in use by another process" : std::strerror(error),
          error == EADDRNOTAVAIL ? "--listen" : option);
      break;
    }
  }
  if (problems.empty()) return {};
  return Fail(ErrorCode::kBusy, problems);
}

// Only a port that the user has chosen ends the command. Call it after CheckPorts(), which waits
// for the brokers of an earlier run.
Status CheckRegistryPorts(std::vector<DevBroker>& brokers, bool chosen) {
  for (const auto& broker : brokers) {
    const int error = broker.registry ? TryPort(*broker.registry) : 0;
    if (error == 0) continue;
    const std::string why = fmt::format(
        "cannot listen on port {} ({}): choose another --registry-port", broker.registry->port,
        error == EADDRINUSE ? "in use by another process" : std::strerror(error));
    if (chosen) return Fail(ErrorCode::kBusy, why);
    for (auto& each : brokers) each.registry.reset();
    return {};
  }
  return {};
}

Status CheckReady(const DevBroker& broker) {
  const std::string name = fmt::format("broker {}", broker.id);
  const auto readiness = CallAdmin({broker.admin, {}}, route::kReady);
  if (readiness && readiness->ready) return {};
  return Fail(ErrorCode::kUnavailable, readiness ? readiness->reason : "it is starting", name);
}

// Only when each broker tells clients of all does the next topic get all its replicas.
Status CheckListsAll(const DevBroker& broker, const std::vector<DevBroker>& all) {
  KRONIKA_ASSIGN(const auto info,
                 client::Cluster({.brokers = {FromThisMachine(broker.kafka)}}).DescribeBrokers());
  for (const auto& other : all) {
    if (std::ranges::count(info.brokers, other.advertised, &client::BrokerInfo::address) == 0)
      return Fail(ErrorCode::kUnavailable, fmt::format("it does not list broker {} yet", other.id),
                  fmt::format("broker {}", broker.id));
  }
  return {};
}

class DevCluster {
 public:
  DevCluster(const DevFolder& folder, std::vector<DevBroker> brokers, bool registry_chosen)
      : folder_(folder), brokers_(std::move(brokers)), registry_chosen_(registry_chosen) {}

  int Run() {
    Status status = Start();
    if (status) status = AwaitReady();
    if (status) status = Supervise();
    Stop();
    if (!status) return OperationError(status.error());
    PrintLine("stopped; the data is kept in " + folder_.path());
    std::fflush(stdout);
    return kExitOk;
  }

 private:
  Status Start() {
    KRONIKA_TRY(CheckPorts(brokers_));
    KRONIKA_TRY(CheckRegistryPorts(brokers_, registry_chosen_));
    KRONIKA_TRY(folder_.Prepare(brokers_));
    for (const auto& broker : brokers_) {
      const std::string log = folder_.LogOf(broker);
      std::rename(log.c_str(), (log + ".1").c_str());
      KRONIKA_ASSIGN(auto child,
                     ChildProcess::Start(folder_.Words("start", broker, brokers_), log));
      children_.emplace(broker.id, std::move(child));
    }
    return {};
  }

  struct Ended {
    int broker = 0;
    bool for_good = false;  // decommissioned or replaced, or its disk has failed
    std::string sentence;
  };

  // Forgets one broker that has ended.
  std::optional<Ended> TakeEnded() {
    const auto found =
        std::ranges::find_if(children_, [](const auto& each) { return !each.second->Running(); });
    if (found == children_.end()) return std::nullopt;
    Ended ended{
        .broker = found->first,
        .for_good = found->second->EndedWith(kExitFatal),
        .sentence = fmt::format("broker {} {}", found->first, found->second->DescribeEnd())};
    children_.erase(found);
    return ended;
  }

  Status CheckAllReady() const {
    for (const auto& broker : brokers_) KRONIKA_TRY(CheckReady(broker));
    for (const auto& broker : brokers_) KRONIKA_TRY(CheckListsAll(broker, brokers_));
    return {};
  }

  Status AwaitReady() {
    WaitNotice notice;
    const client::Moment deadline = client::Now() + kReadyWaitMax;
    for (; !interrupt_.Raised(); client::Pause(kLookOften)) {
      const Status ready = CheckAllReady();
      if (const auto ended = TakeEnded()) {
        if (!ended->for_good || children_.empty())
          return Fail(ErrorCode::kUnavailable, ended->sentence);
        std::fprintf(stderr, "kronika: %s; the others start without it\n", ended->sentence.c_str());
        std::erase_if(brokers_, [&](const DevBroker& each) { return each.id == ended->broker; });
      } else if (ready) {
        PrintReady();
        break;
      } else if (client::Now() > deadline) {
        return Fail(ErrorCode::kTimedOut,
                    ready.error().text + "; the logs are in " + folder_.path(),
                    ready.error().where);
      } else {
        notice(ready.error());
      }
    }
    return {};
  }

  void PrintReady() const {
    std::string addresses, details;
    for (const auto& broker : brokers_) {
      addresses += (addresses.empty() ? "" : ",") + broker.advertised.Describe();
      details += fmt::format("  broker {}: process {}, log {}\n", broker.id,
                             children_.at(broker.id)->id(), folder_.LogOf(broker));
    }
    if (const auto& registry = brokers_.front().registry) {
      details +=
          fmt::format("  schema registry: http://{}\n", FromThisMachine(*registry).Describe());
    } else if (!registry_chosen_) {
      details +=
          "  schema registry: off, because its port is in use; choose one with --registry-port\n";
    }
    if (const HostPort& first = brokers_.front().kafka; !first.loopback()) {
      details += fmt::format(
          "Anyone who can reach {} can read and change all topics without authentication.\n",
          first.Describe());
    }
    PrintLine(
        fmt::format("ready: brokers {0}  admin {1}  page http://{1}/console/\n{2}Ctrl-C stops the "
                    "cluster and keeps its data.",
                    addresses, brokers_.front().admin.Describe(), details));
    std::fflush(stdout);
  }

  Status Supervise() {
    for (; !interrupt_.Raised(); client::Pause(kLookSeldom)) {
      const auto ended = TakeEnded();
      if (!ended) continue;
      if (children_.empty())
        return Fail(ErrorCode::kUnavailable, ended->sentence + "; no broker is still running");
      const bool majority = 2 * children_.size() > brokers_.size();
      std::fprintf(stderr,
                   "kronika: %s\nkronika: %zu of %zu brokers still running%s; to restart all, "
                   "press Ctrl-C and run the command again\n",
                   ended->sentence.c_str(), children_.size(), brokers_.size(),
                   majority ? "" : ", which is not a quorum");
    }
    return {};
  }

  void Stop() {
    for (const auto& [id, child] : children_) child->AskToStop();
    const client::Moment deadline = client::Now() + kStopWaitMax;
    for (const auto& [id, child] : children_) {
      while (child->Running() && client::Now() < deadline) client::Pause(kLookOften);
      if (child->Running())
        std::fprintf(stderr, "kronika: broker %d did not stop in time; killing it\n", id);
    }
    children_.clear();
  }

  const DevFolder& folder_;
  std::vector<DevBroker> brokers_;
  const bool registry_chosen_;  // by --registry-port
  Interrupt interrupt_;
  std::map<int, std::unique_ptr<ChildProcess>> children_;  // by broker
};

int RunDev(const Arguments& arguments) {
  // Wrong usage makes no folder.
  if (const auto alone = ReadBrokers(arguments, 1); !alone) return UsageError(alone.error());
  const auto folder = DevFolder::Open(arguments.Text("--dir"));
  if (!folder) return OperationError(folder.error());
  const auto founded = folder->CountBrokers();
  if (!founded) return OperationError(founded.error());
  auto brokers = ReadBrokers(arguments, std::max<std::size_t>(*founded, 1));
  if (!brokers) return UsageError(brokers.error());
  if (*founded != 0 && *founded != brokers->size()) {
    return UsageError({ErrorCode::kInvalidArgument,
                       fmt::format("{} holds a cluster of {}, not {}: omit --nodes to start it, or "
                                   "specify another --dir for a new cluster",
                                   folder->path(), Plural(*founded, "broker"), brokers->size()),
                       "--nodes"});
  }
  return DevCluster(*folder, std::move(*brokers), arguments.Has("--registry-port")).Run();
}

}  // namespace

CommandList DevCommands() {
  return {
      {.noun = "dev",
       .help = "Run a local development cluster until Ctrl-C; its data is kept for the next run",
       .options = {{.name = "--nodes",
                    .value = "N",
                    .help = "Number of brokers, 1 to 9; defaults to the number already in the "
                            "directory, or 1"},
                   {.name = "--dir",
                    .value = "DIR",
                    .help = "Directory for data and logs",
                    .default_value = "./kronika-dev"},
                   {.name = "--port",
                    .value = "PORT",
                    .help = "Client port of the first broker; the others use the following ports",
                    .default_value = "9092"},
                   {.name = "--listen",
                    .value = "ADDRESS",
                    .help = "Address to listen on for clients, such as 0.0.0.0; inter-broker and "
                            "admin ports stay on 127.0.0.1",
                    .default_value = "127.0.0.1"},
                   {.name = "--advertise",
                    .value = "HOST[:PORT]",
                    .help = "Advertised address of the first broker; defaults to the listen "
                            "address, or 127.0.0.1 for 0.0.0.0"},
                   {.name = "--peer-port",
                    .value = "PORT",
                    .help = "Inter-broker port of the first broker",
                    .default_value = "9192"},
                   {.name = "--admin-port",
                    .value = "PORT",
                    .help = "The first broker's admin port",
                    .default_value = "9644"},
                   {.name = "--registry-port",
                    .value = "PORT",
                    .help = "The first broker's schema registry port, or off; defaults to 8081 if "
                            "that is free"}},
       .run = &RunDev}};
}

}  // namespace kronika::cmd
