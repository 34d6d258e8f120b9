// How the structs of the admin API describe themselves. JSON, the OpenAPI document, the tables of
// commands and the payloads between brokers are all derived from these descriptions.
//
// A *report* is a response, or a part of one. It names its members in the order of its JSON:
//
//   static constexpr std::string_view kTypeName = "Rack";
//   static void Members(auto& member, auto& self) { member("name", self.name, "What it is."); }
//
// A member is a bool, a number, an id, a Uuid, a string, a report, or an optional or a vector of
// those. Add a new member at the end, and make it optional: earlier releases do not send it.
//
// A *request* names where in an HTTP request each of its members is found:
//
//   static void Parameters(auto& io, auto& self) { io.Query({"name", "What it is."}, self.name); }
//
// There are also io.Path(), for the "*" of the route's path, and io.Body(). A request may have
// `Status Check() const` for rules beyond the types of its members.
#pragma once

#include <concepts>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace kronika::broker::api {

template <class T>
concept Report = requires { T::kTypeName; };
template <class T>
concept Optional = std::same_as<T, std::optional<typename T::value_type>>;
template <class T>
concept List = std::same_as<T, std::vector<typename T::value_type>>;
// An id, an index or a term.
template <class T>
concept Id = std::integral<decltype(T::value)>;

inline std::optional<std::string> UnlessEmpty(std::string_view text) {
  return text.empty() ? std::nullopt : std::optional(std::string(text));
}

struct Parameter {
  std::string_view name;
  std::string_view description;
  // The response to a value that is not of the member's type; {} stands for that value.
  std::string_view refusal = {};
  bool required = false;
};

struct NoParameters {
  static void Parameters(auto& /*io*/, auto& /*self*/) {}
};

// A request whose body only the commands of the same release understand.
struct OpaqueRequest {
  std::string bytes = {};

  static void Parameters(auto& io, auto& self) {
    io.Body({"bytes", "Internal, and specific to the release."}, self.bytes);
  }
};

// A response that is no report, such as metrics. `render` may be called on any thread, once.
struct Document {
  std::function<std::string()> render;
  std::size_t item_count = 0;  // what the work of `render` grows with

  static Document Of(std::string body) {
    return {.render = [body = std::move(body)]() mutable { return std::move(body); }};
  }
  std::size_t items() const { return item_count; }
};

// The response to a change.
struct Accepted {
  std::vector<std::string> notes = {};

  static constexpr std::string_view kTypeName = "Accepted";
  static void Members(auto& member, auto& self) {
    member("notes", self.notes, "Advice for the operator.");
  }
};

}  // namespace kronika::broker::api
