// SchemaAccess: the schema registry that a request of the page may use.
//
// It is made on the loop. Connect() and the client block, on a thread of the console.
#pragma once

#include <string>

#include "client/registry/registry_transport.h"

namespace kronika::client {
class RegistryClient;
}

namespace kronika::web {

struct SchemaAccess {
  enum class Purpose : std::uint8_t { kDecode, kBrowse, kChange };

  // This broker's registry, which checks the visitor's rights itself.
  client::RegistryTransport built_in = {};

  // Or another one. Its files are read for each request, so they can be replaced at any time.
  std::string url = {};
  std::string login_file = {};
  std::string ca_file = {};
  bool may_browse = true;
  bool may_change = true;

  bool has_registry() const { return built_in || !url.empty(); }

  // None of the client's requests outlasts `deadline`. kNotFound: there is no registry. kDenied.
  Result<client::RegistryClient> Connect(Purpose purpose, client::Moment deadline) const;
};

}  // namespace kronika::web
