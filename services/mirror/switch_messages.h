// The requests that `kronika mirror switch` posts to /v1/mirror/inspect/*, and their responses.
//
// Plain values; any thread. Fields() is their layout (broker/rpc/payload_fields.h). Every request
// may be repeated.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/site_switch.h"

namespace kronika::mirror::inspect {

// One broker's listener.
struct AdvertisedListener {
  std::string name = {};
  std::string address = {};  // "HOST:PORT"
  static void Fields(auto& io, auto& self) { io(self.name, self.address); }
};

struct IdRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
  static void Fields(auto& io, auto& self) { io(self.first, self.end); }
};

struct Site {
  std::uint32_t metadata_version = 0;
  metadata::SiteSwitch site_switch = {};
  // Those that answer, but have not applied the same `site_switch`.
  std::vector<std::int32_t> brokers_behind = {};
  // Transactional ids, read after the brokers were asked.
  std::vector<std::string> open_transactions = {};
  std::vector<AdvertisedListener> listeners = {};
  std::vector<IdRange> own_producer_ids = {};
  std::vector<std::string> unended_links = {};
  std::vector<std::string> switched_links = {};  // promoted by a switch that is not complete
  static void Fields(auto& io, auto& self) {
    io(self.metadata_version, self.site_switch, self.brokers_behind, self.open_transactions,
       self.listeners, self.own_producer_ids, self.unended_links, self.switched_links);
    io.IgnoreRest();
  }
};

// Asks what a switch has to know about this cluster.
struct SiteRequest {
  using Response = Site;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/site";
  bool lists_transactions = false;
  static void Fields(auto& io, auto& self) {
    io(self.lists_transactions);
    io.IgnoreRest();
  }
};

struct LinkClients {
  std::vector<std::string> source_addresses = {};  // of the listener that the link uses there
  // These have offsets of mirrored topics at the source, but members here. So they get no copy.
  std::vector<std::string> groups_in_use = {};
  static void Fields(auto& io, auto& self) {
    io(self.source_addresses, self.groups_in_use);
    io.IgnoreRest();
  }
};

// Asks how a link reaches its source, and which groups cannot move here.
struct ClientsRequest {
  using Response = LinkClients;
  static constexpr std::string_view kPath = "/v1/mirror/inspect/clients";
  std::string link = {};
  // The members have moved to the source. Those of share groups cannot be removed, and time out.
  bool removes_members = false;
  static void Fields(auto& io, auto& self) {
    io(self.link, self.removes_members);
    io.IgnoreRest();
  }
};

}  // namespace kronika::mirror::inspect
