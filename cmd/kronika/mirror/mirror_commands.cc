// See mirror_commands.h.
#include "cmd/kronika/mirror/mirror_commands.h"

#include <algorithm>

#include "cmd/cli/watch.h"
#include "cmd/kronika/mirror/invocation.h"

namespace kronika::cmd {
namespace mirrors {
namespace {

constexpr Option kLinkName{.name = "NAME", .help = "Name of the link", .required = true};
constexpr Option kOnlyTopic{.name = "--topic",
                            .value = "TOPIC",
                            .help = "Only this topic of the link; repeatable",
                            .repeated = true};
constexpr Option kWait{
    .name = "--wait-ms",
    .value = "MS",
    .help = "How long to wait for the change, and then for the partitions to accept writes",
    .default_value = "30000"};
constexpr Option kYes{.name = "--yes", .help = "Do not prompt for confirmation"};
constexpr Option kSourceProfile{
    .name = "--source-profile",
    .value = "NAME",
    .help =
        "Connect to the source with the TLS and authentication settings of NAME.properties in the "
        "mirroring brokers' mirror_profiles_dir"};

constexpr Option kAcceptLoss{.name = "--accept-loss",
                             .help = "Promote despite the losses that a refusal lists"};
constexpr Option kKeepDeleted{
    .name = "--keep-deleted",
    .help = "Keep the copies of records that the source has deleted, and serve them again"};

Option QuietOption(std::string_view default_ms) {
  return {.name = "--quiet-ms",
          .value = "MS",
          .help = "How long the source's end offsets must stay unchanged",
          .default_value = default_ms};
}

template <Result<int> (*kRun)(const Invocation&)>
int Invoke(const Arguments& arguments) {
  const auto call = ReadInvocation(arguments);
  if (!call) return UsageError(call.error());
  return OnceOrWatch(arguments, call->format, [&] {
    const Result<int> code = kRun(*call);
    return code ? *code : OperationError(code.error());
  });
}

template <Result<int> (*kRun)(const Invocation&)>
Command Verb(std::string_view verb, std::string_view help, std::vector<Option> options) {
  options.push_back(kFormatOption);
  return {.noun = "mirror",
          .verb = verb,
          .help = help,
          .options = WithAdminOptions(std::move(options)),
          .run = &Invoke<kRun>};
}

std::vector<Option> OptionsOfCreate() {
  const auto pattern = [](std::string_view name, std::string_view help) {
    return Option{.name = name, .value = "REGEX", .help = help, .repeated = true};
  };
  return {kLinkName,
          {.name = "--source",
           .value = "HOST:PORT,...",
           .help = "Bootstrap servers of the source, as this cluster's brokers reach them",
           .required = true},
          kSourceProfile,
          {.name = "--source-cluster-id",
           .value = "ID",
           .help = "Refuse a source with another cluster id"},
          pattern("--topic", "Mirror only topics whose whole name matches; repeatable"),
          pattern("--exclude-topic", "Do not mirror matching topics; repeatable"),
          pattern("--group", "Copy only the offsets of groups whose whole id matches; repeatable"),
          pattern("--exclude-group", "Do not copy the offsets of matching groups; repeatable"),
          {.name = "--rate",
           .value = "BYTES",
           .help = "Maximum bytes per second for each broker, such as 50MB; by default a first "
                   "copy yields to local producers"},
          {.name = "--replication-factor",
           .value = "N",
           .help = "Replicas of each mirrored partition; defaults to this cluster's default"},
          {.name = "--no-offsets", .help = "Do not copy group offsets"},
          {.name = "--all-acls",
           .help = "For a whole standby or migration: copy all ACLs, user groups and topic "
                   "policies; by default ACLs are narrowed to what is mirrored"},
          {.name = "--no-acls", .help = "Do not copy ACLs"},
          {.name = "--no-quotas", .help = "Do not copy quotas"},
          {.name = "--force",
           .help = "Create the link despite missing permissions or errors of the migration check"},
          kDryRunOption};
}

std::vector<Option> OptionsOfReverse() {
  return {
      kLinkName,
      {.name = "--old-admin",
       .value = "HOST:PORT",
       .help = "Admin address of the old source, which becomes the mirror",
       .required = true},
      {.name = "--old-command-config",
       .value = "FILE",
       .help = "Client properties file for --old-admin; by default no TLS and no authentication"},
      {.name = "--old-link",
       .value = "NAME",
       .help = "Name of the link to create in the old source; defaults to the same name"},
      {.name = "--source",
       .value = "HOST:PORT,...",
       .help = "Bootstrap servers of the --admin cluster, as the old source reaches them",
       .required = true},
      kSourceProfile,
      kDryRunOption,
      kYes};
}

std::vector<Option> OptionsOfSwitch() {
  std::vector<Option> out = OptionsOfReverse();
  std::ranges::find(out, "--source", &Option::name)->required = false;  // not with --cancel
  out.insert(
      out.end(),
      {{.name = "--listener",
        .value = "NAME",
        .help = "Listener of the source to close; repeatable; by default all but the link's",
        .repeated = true},
       {.name = "--drain-ms",
        .value = "MS",
        .help = "How long to wait for the source's open transactions",
        .default_value = "10000"},
       QuietOption("1000"),
       kAcceptLoss,
       kKeepDeleted,
       kWait,
       {.name = "--cancel", .help = "Take back a switch that has not promoted the standby"},
       {.name = "--force",
        .help = "With --cancel: reopen the source even if the standby may have taken over"}});
  return out;
}

CommandList Verbs() {
  return {
      Verb<&CreateLink>("create", "Start mirroring a Kafka or Kronika cluster at the same offsets",
                        OptionsOfCreate()),
      Verb<&ShowLinks>(
          "status", "Show the lag and the problems of mirror links",
          {{.name = "NAME", .help = "Name of the link; all links by default"},
           {.name = "--partitions", .help = "Show each partition; JSON and YAML always do"},
           kWatchOption}),
      Verb<&PauseLink>("pause", "Stop copying until the link is resumed", {kLinkName}),
      Verb<&ResumeLink>("resume", "Continue copying after a pause", {kLinkName}),
      Verb<&VerifyLink>("verify",
                        "Compare the mirrored records and settings with those of the source",
                        {kLinkName, kOnlyTopic}),
      Verb<&PromoteLink>(
          "promote", "Make mirrored topics writable, once they have exactly the source's records",
          {kLinkName, kOnlyTopic, QuietOption("2000"), kAcceptLoss, kKeepDeleted, kWait,
           kDryRunOption}),
      Verb<&FailOverLink>("failover",
                          "Make mirrored topics writable now, without the records not yet copied",
                          {kLinkName, kOnlyTopic, kWait, kDryRunOption, kYes}),
      Verb<&ReverseLink>("reverse",
                         "After a promotion or failover, make the old Kronika source the mirror",
                         OptionsOfReverse()),
      Verb<&SwitchLink>(
          "switch",
          "Move the applications from a Kronika source to its standby, and reverse the link",
          OptionsOfSwitch()),
      Verb<&DeleteLink>(
          "delete", "Delete a link that mirrors no topics; records, ACLs and quotas stay",
          {kLinkName,
           {.name = "--force", .help = "Even if an interrupted switch still needs it"}})};
}

}  // namespace
}  // namespace mirrors

CommandList MirrorCommands() {
  return mirrors::Verbs();
}

}  // namespace kronika::cmd
