// RefResolver: finds the target of a $ref in a schema and the schemas that it references. It never
// fetches anything.
//
// A resource is a document, or a subschema with an $id. References within it are relative to its
// URI. Pure; one thread. Sources: JSON Schema 2020-12 Core, section 8.2; RFC 3986; RFC 6901.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/result.h"
#include "schema/json/node.h"
#include "schema/json_document.h"

namespace kronika::schema::json {

struct Resource {
  std::string uri;
  Draft draft = Draft::kUnnamed;
  const Json* root = nullptr;
  std::map<std::string_view, const Json*> anchors = {};
};

// A subschema, and the resource that it is part of.
struct Located {
  const Json* json = nullptr;
  const Resource* resource = nullptr;
};

class RefResolver {
 public:
  // `name` is a reference's name, relative to the document `importer`; both are empty for the
  // schema itself. Of two documents with one name, the first counts. `document` outlives this.
  Result<Located> AddDocument(const Json& document, std::string_view name,
                              const Resource* importer);

  // Returns `json`, a subschema within `resource`, with its own resource if it has an $id.
  Located Enter(const Json& json, const Resource& resource) const;

  std::optional<Located> Resolve(std::string_view ref, const Resource& resource);

 private:
  Status Index(const Json& json, Resource& outer);
  const Json* Child(const Json& parent, std::string_view name);

  std::deque<Resource> resources_;
  std::map<std::string, const Resource*> by_uri_;
  // These two are only looked up, so the order of their addresses never shows.
  std::unordered_map<const Json*, const Resource*> by_root_;
  std::unordered_map<const Json*, std::map<std::string_view, const Json*>> members_;
};

}  // namespace kronika::schema::json
