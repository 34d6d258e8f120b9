// See broker_config.h.
#include "cmd/daemon/broker_config.h"

#include <cstring>
#include <set>
#include <vector>

#include "broker/kafka/login/offered_mechanisms.h"
#include "cmd/daemon/node_file.h"
#include "cmd/daemon/peer_addresses.h"
#include "cmd/daemon/port_setup.h"
#include "cmd/daemon/shard_count.h"

namespace kronika::cmd {
namespace {

wal::JournalOptions JournalOptionsOf(const config::Options& options, const Uuid& directory) {
  wal::JournalOptions out{.files = options.journal_files, .file_bytes = options.journal_file_bytes};
  std::memcpy(&out.directory_id, directory.bytes.data(), sizeof out.directory_id);
  return out;
}

std::vector<BrokerId> FirstContactsOf(const config::Options& options,
                                      const metadata::Identity& identity) {
  std::set<BrokerId> out;
  for (const auto& known : PeerAddressesOf(options, identity)) out.insert(known.broker);
  return {out.begin(), out.end()};
}

void AddSaslMethods(const config::Options& options, SecurityProtocol protocol,
                    metadata::LoginMethods& out) {
  for (const std::string& mechanism : options.sasl_mechanisms) {
    if (!broker::IsOffered(mechanism, protocol, options.sasl_plain_without_tls)) continue;
    if (const auto scram = ParseScramMechanism(mechanism)) {
      out.passwords.insert(*scram);
    } else if (mechanism == "PLAIN") {
      out.passwords.insert(std::begin(kScramMechanisms), std::end(kScramMechanisms));
    } else {
      out.external = true;
      if (mechanism == "OAUTHBEARER") out.token_groups = !options.oauth_groups_claim.empty();
    }
  }
}

}  // namespace

metadata::LoginMethods LoginMethodsOf(const config::Options& options) {
  metadata::LoginMethods out{.super_users = options.super_users};
  for (const metadata::Listener& listener : options.listeners) {
    const SecurityProtocol protocol = options.ProtocolOf(listener.name);
    if (UsesSasl(protocol)) {
      AddSaslMethods(options, protocol, out);
      continue;
    }
    const ClientAuth certificates =
        UsesTls(protocol) ? options.ClientAuthOf(listener.name) : ClientAuth::kNone;
    if (certificates != ClientAuth::kNone) out.external = true;
    if (certificates != ClientAuth::kRequired) out.anonymous = true;
  }
  return out;
}

broker::BrokerConfig BrokerConfigOf(const config::Options& options, const DataDirectory& directory,
                                    const HostPort& peer_address, std::uint64_t process_nonce,
                                    std::size_t segment_descriptors) {
  const metadata::Identity& identity = directory.identity;
  return {.identity = identity,
          .self = {.broker = options.node_id,
                   .directory = identity.directory,
                   .boot_epoch = identity.boot_epoch,
                   .listeners = options.advertised_listeners,
                   .peer = peer_address,
                   .rack = options.rack,
                   .format_nonce = identity.format_nonce,
                   .process_nonce = process_nonce},
          .cluster = identity.cluster,
          .founders = identity.voters,
          .first_contacts = FirstContactsOf(options, identity),
          .journal = JournalOptionsOf(options, identity.directory),
          .groups = {},
          .topic_defaults = options.topic_defaults,
          .broker_defaults = {},
          .node_configs = NodeConfigsOf(options, directory.further.specs()),
          .disk_reserve_bytes = options.disk_reserve_bytes,
          .ballast_bytes = broker::Ballast::BytesFor(options.disk_reserve_bytes),
          .segment_descriptors = segment_descriptors,
          .data_dirs = directory.further.specs(),
          .lost_protections = options.lost_protections,
          .logins = LoginMethodsOf(options)};
}

broker::ShardCount ChooseShardCount(const config::Options& options, bool may_choose, Log& log) {
  if (options.shards || !may_choose) return {options.shards};
  const ShardChoice choice = ChooseShards(options, MeasureHost(options));
  log.Info("a new data directory gets {} shards on this host, because {}", choice.shards,
           choice.reason);
  return {.for_new_directory = choice.shards};
}

}  // namespace kronika::cmd
