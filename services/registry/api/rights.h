// Rights: what one caller may do to subjects, by the ACLs of topics. The subjects T-key and T-value
// belong to the topic T; any other subject counts as a topic of its own name. Its context does not
// matter.
//
// Pure; one request's thread. Nothing is refused unless ACLs are enforced.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/acl/acl.h"
#include "metadata/acl/caller.h"
#include "services/registry/api/errors.h"
#include "services/registry/state/state.h"

namespace kronika::metadata {
class Image;
}

namespace kronika::registry {

// A missing right, for the audit log.
struct Denial {
  metadata::Operation operation;
  metadata::ResourceType type;
  std::string resource;
  bool enforced = false;
};

std::string_view TopicOfSubject(std::string_view subject);
// Whether `may_read` holds for a subject that has the id, or whose schemas refer to it.
bool IsReadableThroughUses(const State& state, const ContextId& id,
                           const std::function<bool(std::string_view subject)>& may_read);

class Rights {
 public:
  // The arguments outlive it.
  Rights(const metadata::Image& image, const metadata::Caller& caller, const State& state)
      : image_(image), caller_(caller), state_(state) {}

  // For lists, which leave out what the caller may not read. READ or WRITE is needed.
  bool MayRead(std::string_view subject) const;
  bool MayReadSettingsOfContexts() const;

  // These fail with kForbidden, and note the denial. A context stands for the cluster.
  ApiStatus Require(metadata::Operation operation, std::string_view subject);
  ApiStatus RequireRead(std::string_view subject);
  ApiStatus RequireReadOfSettings(std::string_view subject);
  // Whoever may read a schema may also read all that it refers to.
  ApiStatus RequireRead(const VersionKey& key);
  ApiStatus RequireReadOfId(const ContextId& id);

  const std::optional<Denial>& denial() const { return denial_; }

 private:
  bool unrestricted() const;
  bool Has(metadata::Operation operation, std::string_view subject) const;
  bool HasRead(std::string_view subject) const;
  bool HasReadThroughUses(const ContextId& id) const;
  ApiStatus Deny(metadata::Operation operation, std::string_view subject, std::string what);

  const metadata::Image& image_;
  const metadata::Caller& caller_;
  const State& state_;
  std::optional<Denial> denial_;
};

}  // namespace kronika::registry
