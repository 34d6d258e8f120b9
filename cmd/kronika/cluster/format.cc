// `kronika format`: founds a cluster. One call prints the founding text; each broker's directory is
// formatted from it, also that of a broker that joins later.
//
// Main thread, before anything runs. Source: safety rule A12 (founding is an act). A formatted
// directory is never overwritten; formatting it again from the same text is success.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/disk/lock_file.h"
#include "base/disk/read_file.h"
#include "base/disk/thread_files.h"
#include "base/rng.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/command.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/daemon/data_directory.h"
#include "cmd/daemon/disks/private_files.h"
#include "cmd/daemon/folder_owner.h"
#include "cmd/daemon/node_file.h"
#include "cmd/daemon/peer_addresses.h"
#include "cmd/kronika/cluster/add_data_dir.h"
#include "cmd/kronika/cluster/first_administrator.h"
#include "cmd/kronika/cluster/founding.h"
#include "metadata/identity/additions.h"
#include "metadata/identity/founding_advice.h"
#include "metadata/identity/identity_file.h"
#include "metadata/image/directory_claim.h"

namespace kronika::cmd {
namespace {

constexpr std::string_view kUrl = "http://";
constexpr std::string_view kTlsUrl = "https://";

// What becomes of the directory: a founder's, or one that joins under a UUID that nobody knows yet.
enum class Purpose { kFounds, kReplaces, kAdds };

int WrongUsage(std::string_view text) {
  std::fprintf(stderr, "kronika: %.*s\n", static_cast<int>(text.size()), text.data());
  return kExitUsage;
}

// "1@HOST:PORT,2@HOST:PORT"
Result<std::vector<metadata::FoundingBroker>> ParseFounders(const std::string& text) {
  config::Options scratch;
  for (const auto& option : config::OptionTable()) {
    if (option.name == "cluster_peers") KRONIKA_TRY(option.set(scratch, text));
  }
  std::vector<metadata::FoundingBroker> out;
  for (auto& peer : scratch.cluster_peers)
    out.push_back({.broker = peer.broker, .peer = std::move(peer.address)});
  return out;
}

int PrintText(const Arguments& arguments) {
  auto parsed = ParseFounders(arguments.Text("--brokers"));
  if (!parsed) return WrongUsage("--brokers: " + parsed.error().Describe());
  SeededRng rng(SystemEntropy());
  auto text = metadata::Found(std::move(*parsed), rng);
  if (!text) return WrongUsage("--brokers: " + text.error().Describe());
  const auto access = MakeFirstAdministrator(arguments);
  if (!access && access.error().code == ErrorCode::kInvalidArgument)
    return WrongUsage(access.error().text);
  if (!access) return PrintError(access.error());
  text->access = *access;
  TightenStandardOutput();
  std::fputs(metadata::PrintFoundingText(*text).c_str(), stdout);
  for (const auto& advice : metadata::AdviceOn(*text))
    std::fprintf(stderr, "kronika: note: %s\n", advice.c_str());
  return kExitOk;
}

// URL: the admin port of a broker that is alive.
Result<std::string> AskForText(std::string_view url, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto security, ReadSecurity(arguments));
  const bool tls = url.starts_with(kTlsUrl);
  if (tls && !security.tls)
    return Fail(ErrorCode::kInvalidArgument, "https:// needs a --command-config with TLS");
  url.remove_prefix((tls ? kTlsUrl : kUrl).size());
  KRONIKA_ASSIGN(const auto admin, HostPort::Parse(url.substr(0, url.find('/'))));
  return AskFoundingText(admin, security);
}

Result<metadata::FoundingText> ReadText(const Arguments& arguments) {
  const std::string& from = arguments.Text("--from");
  Result<std::string> text;
  if (from == "-") {
    text = ReadStandardInput();
  } else {
    const bool is_url = from.starts_with(kUrl) || from.starts_with(kTlsUrl);
    text = is_url ? AskForText(from, arguments) : ReadTextFile(from);
  }
  if (!text) return std::unexpected(text.error());
  if (text->find_first_not_of(" \t\r\n") == std::string::npos) {
    return Fail(ErrorCode::kInvalidArgument,
                "the file is empty; copy the founding text from another host, or print it with "
                "`kronika cluster founding` on a running broker",
                from == "-" ? "the standard input" : from);
  }
  return metadata::ParseFoundingText(*text);
}

// Only a warning: clients may know a host by another name than the brokers do.
void WarnOfAnotherBrokersHost(const config::Options& options, const metadata::FoundingText& text) {
  const auto is_advertised = [&](const metadata::FoundingVoter& voter) {
    return std::ranges::any_of(options.advertised_listeners, [&](const auto& listener) {
      return !voter.peer.loopback() && listener.address.host == voter.peer.host;
    });
  };
  const auto own =
      std::ranges::find(text.voters, options.node_id, &metadata::FoundingVoter::broker);
  const auto other = std::ranges::find_if(text.voters, is_advertised);
  if (own == text.voters.end() || other == text.voters.end() || is_advertised(*own)) return;
  PrintMessage(fmt::format(
      "warning: node_id is {0}, but advertised_listeners has {1}, where the founding text puts "
      "broker {2}; broker {0} is on {3}. If node_id is wrong, correct it, empty the data "
      "directory, and format it again before you start the broker",
      options.node_id.value, other->peer.host, other->broker.value, own->peer.host));
}

// Whether other brokers will reach this one.
Status CheckNodeFile(const config::Options& options, const metadata::FoundingText& text,
                     const metadata::Identity& identity, Purpose purpose) {
  if (purpose == Purpose::kAdds) {
    KRONIKA_ASSIGN(const auto told, OwnPeerAddress(options, identity));
    return metadata::CheckNewcomer(text, options.node_id, told);
  }
  return metadata::CheckReachable(text,
                                  {.broker = options.node_id,
                                   .listens = options.peer_listener,
                                   .advertised = options.PeerAddress()},
                                  purpose == Purpose::kReplaces);
}

Result<metadata::Identity> NewIdentity(const metadata::FoundingText& text,
                                       const config::Options& options, Purpose purpose) {
  SeededRng rng(SystemEntropy());
  const BrokerId broker = options.node_id;
  auto identity = purpose == Purpose::kFounds
                      ? metadata::IdentityFrom(text, broker)
                      : metadata::JoinerIdentity(text, broker, metadata::DrawUuid(rng));
  if (!identity) return identity;
  identity->format_nonce = metadata::DrawNonce(rng);
  // An older text may not name the broker that is replaced. By its own line it knows which command
  // lets it in.
  const bool named =
      std::ranges::find(identity->contacts, broker, &metadata::FoundingBroker::broker) !=
      identity->contacts.end();
  if (purpose == Purpose::kReplaces && !named)
    identity->contacts.push_back({.broker = broker, .peer = options.PeerAddress()});
  return identity;
}

// A directory that a broker has run on may hold the very data that is to be replaced.
Result<Uuid> RepeatReplacement(const metadata::Identity& found) {
  if (!found.founds() && found.boot_epoch == 0) return found.directory;
  const std::string state = found.founds()
                                ? ", without --replace; nothing was changed."
                                : fmt::format(
                                      ", and the broker has run on it; nothing was changed. If it "
                                      "still waits to join, start it and run `{}`.",
                                      metadata::ReplaceWith(found.broker, found.directory));
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("it is already formatted for broker {}{} To replace this directory, move "
                          "its contents aside, also those of journal_dir if that is set, and "
                          "repeat the command",
                          found.broker.value, state),
              "data directory");
}

// Its UUID was drawn then. One that was anything else is not used again.
Result<Uuid> FormattedToJoinBefore(Files& files, const metadata::Identity& wanted, Purpose purpose,
                                   AsioLoop& loop) {
  const auto found = Await<metadata::Identity>(
      loop, [&](auto done) { metadata::ReadIdentity(files, std::move(done)); });
  if (!found) return std::unexpected(found.error());
  if (found->cluster == wanted.cluster && found->broker == wanted.broker) {
    if (purpose == Purpose::kReplaces) return RepeatReplacement(*found);
    if (!found->founds()) return found->directory;
  }
  return Fail(ErrorCode::kAlreadyExists,
              fmt::format("already formatted for broker {} of cluster {}: set data_dir to an empty "
                          "directory; nothing was changed",
                          found->broker.value, found->cluster.ToString()),
              "data directory");
}

// The directory's UUID.
Result<Uuid> FormatFrom(const config::Options& options, const Arguments& arguments,
                        Purpose purpose) {
  KRONIKA_ASSIGN(const auto text, ReadText(arguments));
  KRONIKA_ASSIGN(auto identity, NewIdentity(text, options, purpose));
  std::error_code ignored;
  const bool formatted_before = std::filesystem::exists(
      std::filesystem::path(options.data_dir) / metadata::kIdentityFile, ignored);
  std::optional<JournalDirectory> journal_dir;
  if (!formatted_before) {
    KRONIKA_TRY(CheckNodeFile(options, text, identity, purpose));
    if (purpose == Purpose::kFounds) {
      KRONIKA_TRY(CheckOtherDirsAreEmpty(options.data_dirs.paths));
      WarnOfAnotherBrokersHost(options, text);
    }
    KRONIKA_TRY(BecomeOwnerOf(options.data_dir));
    if (!options.journal_device.dir.empty()) {
      KRONIKA_ASSIGN(journal_dir, JournalDirectory::Open(options, identity));
    }
  }
  AsioLoop loop;
  KRONIKA_ASSIGN(auto files, ThreadFiles::Make({.root = options.data_dir}, loop));
  const std::string lock_path = fmt::format("{}/{}", options.data_dir, metadata::kDirectoryLock);
  const bool was_locked_before = std::filesystem::exists(lock_path);
  auto lock = LockFile::Acquire(lock_path);
  if (!lock) return std::unexpected(std::move(lock).error());
  if (purpose != Purpose::kFounds && formatted_before)
    return FormattedToJoinBefore(*files, identity, purpose, loop);
  const Status formatted = Await<void>(
      loop, [&](auto done) { metadata::FormatDirectory(*files, identity, std::move(done)); });
  // A directory that is somebody else's stays as it was.
  if (!formatted && !was_locked_before) std::filesystem::remove(lock_path);
  if (!formatted) return std::unexpected(formatted.error());
  TightenDataDir(options.data_dir);
  if (journal_dir) {
    KRONIKA_TRY(journal_dir->Stamp(identity));
    TightenOtherDir(options.journal_device.dir);
  }
  if (formatted_before)
    std::fputs(
        "kronika: note: the directory was already formatted from this founding text; its data is "
        "kept\n",
        stderr);
  return identity.directory;
}

void PrintForPeople(const config::Options& options, const Uuid& directory, Purpose purpose) {
  const auto broker = options.node_id.value;
  PrintLine(fmt::format("formatted {} for broker {}", options.data_dir, broker));
  PrintLine("directory " + directory.ToString());
  if (purpose == Purpose::kFounds) return;
  PrintLine(fmt::format("next: start the broker, then run once: {}",
                        purpose == Purpose::kAdds
                            ? metadata::AddCommand(options.node_id)
                            : metadata::ReplaceWith(options.node_id, directory)));
}

void PrintForPrograms(Format format, const config::Options& options, const Uuid& directory) {
  Table table({{"DATA DIR", "data_dir"},
               {"BROKER", "broker", CellKind::kNumber},
               {"DIRECTORY", "directory"}});
  table.Add({options.data_dir, std::to_string(options.node_id.value), directory.ToString()});
  Print(format, table);
}

Result<Purpose> ReadPurpose(const Arguments& arguments, BrokerId node) {
  const bool adds = arguments.Has("--add");
  if (adds && arguments.Has("--replace")) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "specify either --add, for a new broker, or --replace, for a broker that lost its disk");
  }
  for (const char* option : {"--replace", "--add"}) {
    if (!arguments.Has(option) || arguments.Text(option) == std::to_string(node.value)) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{}: the node configuration file is for broker {}, not broker {}",
                            option, node.value, arguments.Text(option)));
  }
  if (adds) return Purpose::kAdds;
  return arguments.Has("--replace") ? Purpose::kReplaces : Purpose::kFounds;
}

int RunAddDataDir(const Arguments& arguments) {
  for (const char* other : {"--brokers", "--from", "--add", "--replace"}) {
    if (arguments.Has(other))
      return WrongUsage(fmt::format("--add-data-dir cannot be combined with {}", other));
  }
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return WrongUsage(format.error().Describe());
  const auto options = LoadNodeFile(arguments);
  if (!options) return WrongUsage(options.error().Describe());
  const std::string& path = arguments.Text("--add-data-dir");
  const auto added = AddDataDir(*options, path);
  if (!added) return PrintError(added.error());
  if (ForPeople(*format)) {
    for (const std::string& line : *added) PrintLine(line);
    return kExitOk;
  }
  Table table({{"DATA DIR", "data_dir"}, {"BROKER", "broker", CellKind::kNumber}});
  table.Add({path, std::to_string(options->node_id.value)});
  Print(*format, table);
  return kExitOk;
}

int RunFormat(const Arguments& arguments) {
  if (arguments.Has("--add-data-dir")) return RunAddDataDir(arguments);
  const bool founds = arguments.Has("--brokers");
  if (founds == arguments.Has("--from") || (founds && arguments.Has("--config"))) {
    return WrongUsage(
        "specify either --brokers, to print the founding text of a new cluster, or --from, to "
        "format a broker's directory from it; --config requires --from");
  }
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return WrongUsage(format.error().Describe());
  if (founds) return PrintText(arguments);
  for (const Option& option : FirstAdministratorOptions()) {
    if (arguments.Has(option.name))
      return WrongUsage(
          fmt::format("{} requires --brokers, which generates the founding text", option.name));
  }
  const auto options = LoadNodeFile(arguments);
  if (!options) {
    PrintError(options.error());
    return kExitUsage;
  }
  const auto purpose = ReadPurpose(arguments, options->node_id);
  if (!purpose) return WrongUsage(purpose.error().text);
  const auto formatted = FormatFrom(*options, arguments, *purpose);
  if (!formatted) return PrintError(formatted.error());
  if (!ForPeople(*format)) {
    PrintForPrograms(*format, *options, *formatted);
  } else {
    PrintForPeople(*options, *formatted, *purpose);
  }
  return kExitOk;
}

std::vector<Option> FormatOptions() {
  std::vector<Option> out = NodeFileOptions();
  for (auto& option : out) option.required = false;
  out.push_back({.name = "--brokers",
                 .value = "ID@HOST:PORT,...",
                 .help = "Print the founding text (bootstrap configuration) for a new cluster of "
                         "these brokers, given by their inter-broker addresses"});
  for (const Option& option : FirstAdministratorOptions()) out.push_back(option);
  out.push_back(
      {.name = "--from",
       .value = "FILE",
       .help = "Format the data directory of --config from this founding text; - reads standard "
               "input, http://HOST:PORT fetches it from a live broker's admin port"});
  out.push_back({.name = "--add",
                 .value = "ID",
                 .help = "Format an empty directory for a new broker of a running cluster; it "
                         "joins after `kronika broker add`"});
  out.push_back({.name = "--replace",
                 .value = "ID",
                 .help = "Format an empty directory for a broker that lost its disk; it rejoins "
                         "after `kronika broker replace`"});
  out.push_back({.name = "--add-data-dir",
                 .value = "PATH",
                 .help = "Format an empty directory that data_dirs or log.dirs lists, such as a "
                         "replacement disk; the broker may be running"});
  out.push_back(kCommandConfigOption);
  out.push_back(kFormatOption);
  return out;
}

}  // namespace

CommandList FormatCommands() {
  return {{.noun = "format",
           .help = "Bootstrap or extend a cluster: print a founding text (bootstrap "
                   "configuration), or format a data directory from one",
           .options = FormatOptions(),
           .run = &RunFormat}};
}

}  // namespace kronika::cmd
