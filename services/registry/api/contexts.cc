// Listing, creating and deleting named contexts; see call.h.
#include <fmt/format.h>

#include <set>

#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

// A search for a subject or an id may visit each.
constexpr std::size_t kContextsMax = 1000;

}  // namespace

Response ListContexts(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  std::vector<std::string_view> contexts = call.state.NamedContexts();
  if (!contexts.empty() && !call.rights.MayReadSettingsOfContexts()) {
    std::set<std::string_view> readable;
    for (const auto subject : call.state.SubjectNames(schema::kAnyContext, Showing::kAll)) {
      if (call.rights.MayRead(subject)) readable.insert(ContextOf(subject));
    }
    std::erase_if(contexts, [&](std::string_view each) { return !readable.contains(each); });
  }
  contexts.insert(contexts.begin(), "");
  std::vector<Json> out;
  for (const std::string_view context : contexts) {
    const std::string_view name = schema::NameOfContext(context);
    if (name.starts_with(call.query.Text("contextPrefix")))
      out.push_back(Json::String(std::string(name)));
  }
  return page.Of(std::move(out));
}

// Its settings and its highest id stay.
Response DeleteContext(Call& call) {
  if (call.subject.empty())
    return Reject(Code::kNotPermitted, "The default context cannot be deleted");
  const Context context = call.state.FindContext(call.subject);
  if (context.subject_count > 0) {
    return Reject(Code::kContextNotEmpty,
                  fmt::format("Context '{}' has subjects; delete them permanently first",
                              schema::NameOfContext(call.subject)));
  }
  if (!context.has_record) return Json();
  KRONIKA_TRY(RequireWritableMode(call));
  call.changes.emplace_back(ContextChange{call.subject, false});
  return Json();
}

// A new context escapes the default one's mode and compatibility level, and multiplies the subjects
// that the ACLs of one topic cover.
ApiStatus RequireUsableContext(Call& call) {
  const std::string_view name = call.context();
  if (name.empty() || call.state.FindContext(name).exists() ||
      call.state.FindConfig(name) != nullptr || call.state.FindMode(name) != nullptr)
    return {};
  const auto allowed = call.rights.Require(metadata::Operation::kAlterConfigs, "");
  if (allowed) return {};
  return Reject(allowed.error().code,
                fmt::format("Context '{}' does not exist, and {}", schema::NameOfContext(name),
                            allowed.error().message));
}

ApiStatus EnsureContext(Call& call) {
  const std::string_view name = call.context();
  const Context context = call.state.FindContext(name);
  if (name.empty() || context.has_record) return {};
  KRONIKA_TRY(RequireUsableContext(call));
  if (!context.exists() && call.state.NamedContexts().size() >= kContextsMax) {
    return Reject(Code::kTooLarge,
                  fmt::format("The registry has {} contexts; delete some", kContextsMax));
  }
  call.changes.emplace_back(ContextChange{std::string(name)});
  return {};
}

}  // namespace kronika::registry
