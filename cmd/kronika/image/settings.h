// The settings of a container that was written for the Kafka image of Apache, Confluent, Bitnami or
// wurstmeister (the "vendors"), while translation.h turns them into a server.properties. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/crypto/security_protocol.h"
#include "base/net/host_port.h"
#include "config/properties.h"

namespace kronika::cmd::container {

using Environment = std::map<std::string, std::string>;

// What the translation may know of its container.
struct Surroundings {
  Environment environment = {};
  std::string host_name = {};
  std::function<Result<std::string>(const std::string& path)> read_file = {};  // kNotFound
  std::string data_dir = {};
  std::vector<std::string> further_dirs = {};
  std::string run_dir = {};  // for generated files
  std::string admin_listener = {};
  std::string peer_listener = {};  // of a single broker without a controller listener

  std::string VariableOr(const std::string& variable, std::string otherwise) const;
  // read_file(), without a byte order mark.
  Result<std::string> ReadText(const std::string& path) const;
  // No broker has run in the data directory yet.
  bool IsFirstStart() const;
};

// A broker that was configured for ZooKeeper, as zookeeper_claim.h needs to know it.
struct ZooKeeperUse {
  std::string connect;   // HOST:PORT,...[/CHROOT]
  std::string variable;  // that has set it
  std::string id;
  std::string host;
  // Ids are unique, so there is only one such cluster, and it can start without ZooKeeper.
  bool contains_broker_one = false;
  bool has_several_voters = false;  // they create a cluster only together
  // Broker 2 on kafka-2. Broker 1 may have a cluster that ZooKeeper does not know of.
  bool follows_broker_one = false;
  std::string advice;  // of AdviseVoters()
};

// The voters in the settings of a broker that is not among them; see dedicated_controllers.h.
struct DedicatedControllers {
  std::vector<HostPort> addresses;
  std::string advice;  // complete
};

struct KafkaListener {
  std::string name;  // in upper case
  std::string host;  // may be empty
  std::string port;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  bool for_controllers = false;

  // "listener.name.NAME.", in lower case.
  std::string Prefix() const;
};

struct Settings {
  // Both give an empty text for a property that is not set. Take() also removes it.
  std::string Get(const std::string& property) const;
  std::string Take(const std::string& property);
  // Sets a property that is absent or empty.
  void SetDefault(const std::string& property, const std::string& value);
  // The variable that set the property, else the property's own name.
  std::string OriginOf(const std::string& property) const;
  void Refuse(const std::string& property, std::string_view why);
  // Empty if an entry is malformed, which the reader of server.properties reports later.
  std::vector<KafkaListener> Listeners(const std::string& property = "listeners") const;
  std::vector<KafkaListener> ClientListeners(bool (*uses)(SecurityProtocol)) const;

  config::Properties properties;
  config::Properties origins;  // property -> variable
  bool for_bitnami = false;
  std::optional<ZooKeeperUse> zookeeper;
  std::optional<DedicatedControllers> controllers;
  std::vector<std::string> notes;
  std::vector<std::string> problems;  // each prevents the start
};

// The properties of `file`, overridden by KAFKA_*, overridden by KAFKA_CFG_*.
Settings ReadVariables(const Environment& environment, config::Properties file = {});

}  // namespace kronika::cmd::container
