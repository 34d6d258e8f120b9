// See ref_resolver.h.
#include "schema/json/ref_resolver.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <vector>

namespace kronika::schema::json {
namespace {

constexpr std::size_t kUriBytesMax = 1024;
constexpr std::size_t kResourcesMax = 20'000;

// Their values are data, in which "$id" means nothing.
constexpr std::string_view kDataKeywords[] = {"const", "default", "enum", "examples"};
// Their members are subschemas, whatever their names.
constexpr std::string_view kMapKeywords[] = {"$defs",      "definitions",       "dependencies",
                                             "properties", "patternProperties", "dependentSchemas"};

Draft DraftOf(const Json& json, Draft inherited) {
  constexpr std::pair<std::string_view, Draft> kDrafts[] = {{"/draft-04/", Draft::k4},
                                                            {"/draft-06/", Draft::k6},
                                                            {"/draft-07/", Draft::k7},
                                                            {"/draft/2019-09/", Draft::k2019},
                                                            {"/draft/2020-12/", Draft::k2020}};
  const std::string_view named = json["$schema"].text();
  for (const auto& [part, draft] : kDrafts) {
    if (named.contains(part)) return draft;
  }
  // That URI stands for the latest draft.
  return named.empty() || named.contains("://json-schema.org/schema") ? inherited : Draft::kUnknown;
}

std::string_view WithoutFragment(std::string_view uri) {
  return uri.substr(0, uri.find('#'));
}

std::string_view FragmentOf(std::string_view uri) {
  return uri.substr(std::min(WithoutFragment(uri).size() + 1, uri.size()));
}

std::vector<std::string_view> Segments(std::string_view path) {
  std::vector<std::string_view> segments;
  for (std::size_t start = 0; start <= path.size(); start += segments.back().size() + 1)
    segments.push_back(path.substr(start, path.find('/', start) - start));
  return segments;
}

std::string JoinUri(const Resource& base, std::string_view relative) {
  const std::size_t colon = relative.find(':');
  if (colon != std::string_view::npos && colon < relative.find('/')) return std::string(relative);
  const std::string_view uri = base.uri;
  const std::size_t authority = uri.find("://");
  const std::size_t path_start =
      authority == std::string_view::npos ? 0 : std::min(uri.find('/', authority + 3), uri.size());
  std::vector<std::string_view> path = Segments(uri.substr(path_start));
  if (path.size() > 1 || path_start == 0) path.pop_back();
  if (relative.starts_with('/')) path.clear();
  for (const std::string_view segment : Segments(relative)) {
    if (segment == ".." && !path.empty() && !path.back().empty() && path.back() != "..") {
      path.pop_back();
    } else if (segment != ".") {
      path.push_back(segment);
    }
  }
  return fmt::format("{}{}", uri.substr(0, path_start), fmt::join(path, "/"));
}

std::string DecodePercents(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned byte = 0;
    const bool escaped =
        text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(&text[i + 1], &text[i + 2] + 1, byte, 16).ptr == &text[i + 2] + 1;
    out += escaped ? static_cast<char>(byte) : text[i];
    if (escaped) i += 2;
  }
  return out;
}

std::string DecodeTildes(std::string_view segment) {
  std::string out;
  for (std::size_t i = 0; i < segment.size(); ++i) {
    const std::string_view pair = segment.substr(i, 2);
    out += pair == "~1" ? '/' : segment[i];
    if (pair == "~0" || pair == "~1") ++i;
  }
  return out;
}

}  // namespace

Result<Located> RefResolver::AddDocument(const Json& document, std::string_view name,
                                         const Resource* importer) {
  name = WithoutFragment(name);
  Resource& resource = resources_.emplace_back(Resource{
      .uri = importer ? JoinUri(*importer, name) : "",
      .draft = DraftOf(document, Draft::kUnnamed),
      .root = &document,
  });
  if (resource.uri.size() > kUriBytesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("a reference's name has more than {} characters", kUriBytesMax));
  }
  KRONIKA_TRY(Index(document, resource));
  const Located root = Enter(document, resource);
  by_uri_.emplace(resource.uri, root.resource);
  by_uri_.emplace(name, root.resource);
  return root;
}

Status RefResolver::Index(const Json& json, Resource& outer) {
  for (const Json& item : json.items()) KRONIKA_TRY(Index(item, outer));
  if (!json.is_object()) return {};
  Resource* resource = &outer;
  const Json& id = json[outer.draft == Draft::k4 ? "id" : "$id"];
  if (id.is_string() && !WithoutFragment(id.text()).empty()) {
    resource = &resources_.emplace_back(Resource{.uri = JoinUri(outer, WithoutFragment(id.text())),
                                                 .draft = DraftOf(json, outer.draft),
                                                 .root = &json});
    if (resource->uri.size() > kUriBytesMax || resources_.size() > kResourcesMax) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("a schema may use $id {} times, with URIs of at most {} characters",
                              kResourcesMax, kUriBytesMax));
    }
    by_uri_.emplace(resource->uri, resource);
    by_root_.emplace(&json, resource);
  }
  for (const auto anchor :
       {FragmentOf(id.text()), json["$anchor"].text(), json["$dynamicAnchor"].text()}) {
    if (!anchor.empty()) resource->anchors.emplace(anchor, &json);
  }
  for (const auto& [keyword, value] : json.members()) {
    if (std::ranges::contains(kMapKeywords, keyword)) {
      for (const JsonMember& member : value.members()) KRONIKA_TRY(Index(member.value, *resource));
    } else if (!std::ranges::contains(kDataKeywords, keyword)) {
      KRONIKA_TRY(Index(value, *resource));
    }
  }
  return {};
}

Located RefResolver::Enter(const Json& json, const Resource& resource) const {
  const auto own = by_root_.find(&json);
  return {&json, own == by_root_.end() ? &resource : own->second};
}

std::optional<Located> RefResolver::Resolve(std::string_view ref, const Resource& resource) {
  const Resource* target = &resource;
  if (const std::string_view uri = WithoutFragment(ref); !uri.empty()) {
    auto found = by_uri_.find(JoinUri(resource, uri));
    if (found == by_uri_.end()) found = by_uri_.find(std::string(uri));
    if (found == by_uri_.end()) return std::nullopt;
    target = found->second;
  }
  const std::string fragment = DecodePercents(FragmentOf(ref));
  Located at{target->root, target};
  if (fragment.empty()) return at;
  if (!fragment.starts_with('/')) {
    const auto anchor = target->anchors.find(fragment);
    if (anchor == target->anchors.end()) return std::nullopt;
    return Located{anchor->second, target};
  }
  for (const std::string_view segment : Segments(std::string_view(fragment).substr(1))) {
    const Json* child = Child(*at.json, DecodeTildes(segment));
    if (child == nullptr) return std::nullopt;
    at = Enter(*child, *at.resource);
  }
  return at;
}

const Json* RefResolver::Child(const Json& parent, std::string_view name) {
  if (parent.is_array()) {
    std::size_t index = 0;
    const auto [end, error] = std::from_chars(name.begin(), name.end(), index);
    const bool valid = error == std::errc() && end == name.end() && index < parent.items().size();
    return valid ? &parent.items()[index] : nullptr;
  }
  const auto [members, added] = members_.try_emplace(&parent);
  if (added) {
    for (const JsonMember& member : parent.members()) members->second[member.name] = &member.value;
  }
  const auto found = members->second.find(name);
  return found == members->second.end() ? nullptr : found->second;
}

}  // namespace kronika::schema::json
