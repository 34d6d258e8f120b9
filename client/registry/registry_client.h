// RegistryClient: the REST API of Confluent's Schema Registry, which Kronika's registry and others
// also serve.
//
// Any thread; blocks. A request that the registry cannot serve for the moment is repeated until the
// timeout, unless it deletes. Errors carry the registry's message and code: kNotFound, kDenied,
// kInvalidArgument for another refusal, kUnavailable and kTimedOut for what may pass, and
// kCorruption for a response that is not a registry's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/registry/registry_transport.h"
#include "schema/framing.h"
#include "schema/json_document.h"
#include "schema/schema.h"

namespace kronika::client {

inline constexpr std::int32_t kLatestVersion = -1;

struct SchemaReference {
  std::string name;
  std::string subject;
  std::int32_t version = kLatestVersion;
  bool operator==(const SchemaReference&) const = default;
};

struct SchemaText {
  schema::Format format = schema::Format::kAvro;
  std::string text;
  std::vector<SchemaReference> references = {};
};

struct RegisteredSchema {
  SchemaText schema;         // its references have their contexts
  std::string subject = {};  // may be empty, like `version`, if it was fetched by id
  std::int32_t version = 0;
  std::int32_t id = 0;  // 0 if it was fetched by GUID and the registry does not say
  std::optional<schema::Guid> guid = {};
  bool has_data_rules = false;  // rules that serializers apply, such as the encryption of fields
};

struct CompatibilityVerdict {
  bool compatible = false;
  std::vector<std::string> messages;
};

enum class Deleted : bool { kHide, kInclude };
enum class Normalize : bool { kNo, kYes };
enum class Deletion : bool { kSoft, kPermanent };
enum class RegistrySetting : std::uint8_t { kCompatibility, kMode };

class RegistryClient {
 public:
  RegistryClient(RegistryTransport transport, Milliseconds timeout)
      : transport_(std::move(transport)), timeout_(timeout) {}

  // Both sorted.
  Result<std::vector<std::string>> ListSubjects(Deleted deleted = Deleted::kHide) const;
  Result<std::vector<std::int32_t>> ListVersions(std::string_view subject,
                                                 Deleted deleted = Deleted::kHide) const;
  Result<RegisteredSchema> GetVersion(std::string_view subject, std::int32_t version,
                                      Deleted deleted = Deleted::kHide) const;
  // `subject` says in which context to look: a subject that has the id, or the context itself. If
  // the subject lacks the id, the registry is asked without it.
  Result<RegisteredSchema> GetById(const schema::SchemaId& id, std::string_view subject = {}) const;

  // Returns the id.
  Result<std::int32_t> Register(std::string_view subject, const SchemaText& schema,
                                Normalize normalize) const;
  // The version of the subject that has this schema.
  Result<RegisteredSchema> LookUp(std::string_view subject, const SchemaText& schema,
                                  Normalize normalize) const;
  // Against one version, or else against those that the subject's level requires.
  Result<CompatibilityVerdict> CheckCompatibility(std::string_view subject,
                                                  const SchemaText& schema,
                                                  std::optional<std::int32_t> version,
                                                  Normalize normalize) const;
  // One version, or else all. Returns the versions that were deleted.
  Result<std::vector<std::int32_t>> Delete(std::string_view subject,
                                           std::optional<std::int32_t> version,
                                           Deletion deletion) const;

  // An empty subject means the global setting. Nothing if the subject has none of its own.
  Result<std::optional<std::string>> GetSetting(RegistrySetting setting,
                                                std::string_view subject) const;
  // What applies to a subject that has none of its own.
  Result<std::optional<std::string>> GetInheritedSetting(RegistrySetting setting,
                                                         std::string_view subject) const;
  Status SetSetting(RegistrySetting setting, std::string_view subject, std::string_view value,
                    bool force = false) const;
  Status ResetSetting(RegistrySetting setting, std::string_view subject) const;

  // Any other request. A null body is not sent.
  Result<schema::Json> Call(const std::string& method, const std::string& target,
                            const schema::Json& body = {}) const;

 private:
  RegistryTransport transport_;
  Milliseconds timeout_;
};

}  // namespace kronika::client
