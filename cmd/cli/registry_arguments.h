// The option that selects a schema registry, and the client that it stands for.
//
// Main thread. An error of these functions is the user's: exit code 2.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/registry/registry_client.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

inline constexpr std::string_view kDefaultRegistryUrl = "http://127.0.0.1:8081";

// From --registry, --command-config and --timeout-ms. The default URL is on this machine, so it is
// not used with a profile or with brokers elsewhere, whose ids would name other schemas.
Result<client::RegistryClient> ReadRegistryClient(const Arguments& arguments);

// Prints the error of a request to the registry; the exit code for it.
int RegistryError(const Error& error);

// A number from 1, or "latest". `option` is for the error.
Result<std::int32_t> ParseSchemaVersion(std::string_view text, std::string_view option);
// A number, or a GUID.
Result<schema::SchemaId> ParseSchemaId(std::string_view text, std::string_view option);

struct SubjectVersion {
  std::string subject;
  std::int32_t version = client::kLatestVersion;
};
// "SUBJECT:VERSION"; the subject may contain colons.
Result<SubjectVersion> ParseSubjectVersion(std::string_view text, std::string_view option);

}  // namespace kronika::cmd
