// See codec_parts.h.
#include "metadata/store/codec_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::metadata {

std::unexpected<Error> Corrupt(std::string_view what) {
  return Fail(ErrorCode::kCorruption, fmt::format("cannot decode {}", what), "metadata codec");
}

void Put(std::string& out, const Uuid& uuid) {
  out.assign(reinterpret_cast<const char*>(uuid.bytes.data()), uuid.bytes.size());
}

bool Take(const std::string& in, Uuid& uuid) {
  if (in.size() != uuid.bytes.size()) return false;
  std::ranges::copy(in, reinterpret_cast<char*>(uuid.bytes.data()));
  return true;
}

void Put(wire::HostPort& out, const HostPort& address) {
  out.set_host(address.host);
  out.set_port(address.port);
}

bool Take(const wire::HostPort& in, HostPort& address) {
  address = {.host = in.host(), .port = static_cast<std::uint16_t>(in.port())};
  return in.port() <= std::numeric_limits<std::uint16_t>::max();
}

void Put(WireReplicas& out, const std::vector<raft::ReplicaId>& replicas) {
  for (const auto& replica : replicas) {
    auto& added = *out.Add();
    added.set_broker(replica.broker.value);
    added.set_incarnation(replica.incarnation.value);
  }
}

bool Take(const WireReplicas& in, std::vector<raft::ReplicaId>& replicas) {
  for (const auto& replica : in) replicas.push_back({{replica.broker()}, {replica.incarnation()}});
  return true;
}

void Put(WireConfigs& out, const std::vector<ConfigValue>& configs) {
  for (const auto& config : configs) {
    auto& added = *out.Add();
    added.set_name(config.name);
    added.set_value(config.value);
  }
}

bool Take(const WireConfigs& in, std::vector<ConfigValue>& configs) {
  for (const auto& config : in) configs.push_back({.name = config.name(), .value = config.value()});
  return true;
}

void Put(wire::BrokerRegistered& out, const BrokerRegistered& record) {
  out.set_broker(record.broker.value);
  Put(*out.mutable_directory(), record.directory);
  out.set_boot_epoch(record.boot_epoch);
  for (const auto& listener : record.listeners) {
    auto& added = *out.add_listeners();
    added.set_name(listener.name);
    Put(*added.mutable_address(), listener.address);
  }
  Put(*out.mutable_peer(), record.peer);
  out.set_rack(record.rack);
  out.set_format_nonce(record.format_nonce);
  out.set_process_nonce(record.process_nonce);
  for (const std::string& path : record.data_dirs) out.add_data_dirs(path);
}

bool Take(const wire::BrokerRegistered& in, BrokerRegistered& record) {
  for (const auto& listener : in.listeners()) {
    auto& added = record.listeners.emplace_back();
    added.name = listener.name();
    if (!Take(listener.address(), added.address)) return false;
  }
  record.broker = {in.broker()};
  record.boot_epoch = in.boot_epoch();
  record.rack = in.rack();
  record.format_nonce = in.format_nonce();
  record.process_nonce = in.process_nonce();
  record.data_dirs.assign(in.data_dirs().begin(), in.data_dirs().end());
  return Take(in.directory(), record.directory) && Take(in.peer(), record.peer);
}

bool Take(std::uint32_t in, BrokerState& state) {
  state = static_cast<BrokerState>(in);
  return in <= std::to_underlying(BrokerState::kGone);
}

}  // namespace kronika::metadata
