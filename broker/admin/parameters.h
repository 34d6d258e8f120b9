// Converts between the request struct of a route (api/members.h) and the path, query and body of
// an HTTP request, in both directions.
//
// Pure; any thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/text/query.h"
#include "broker/admin/route.h"
#include "broker/api/text_line.h"

namespace kronika::broker::admin {

class ParameterReader {
 public:
  ParameterReader(const RouteSpec& route, const HttpRequest& request);

  template <class T>
  void Path(const api::Parameter& parameter, T& out) {
    bool valid = Parse(path_value_, out);
    if constexpr (std::same_as<T, BrokerId>) valid = valid && out.value >= 0;
    if (!valid) Refuse(parameter, path_value_);
  }
  template <class T>
  void Query(const api::Parameter& parameter, T& out) {
    const std::optional<std::string> value = Take(parameter.name);
    if (value ? !Parse(*value, out) : parameter.required) Refuse(parameter, value.value_or(""));
  }
  void Body(const api::Parameter& /*parameter*/, std::string& out) const { out = body_; }

  // Removes a parameter from the query, and returns its value. If it is repeated, a POST takes
  // the first and a GET the last, as released brokers do.
  std::optional<std::string> Take(std::string_view name);
  // kInvalidArgument: the first value that was refused, or a parameter that nobody took.
  Status Finish() const;

 private:
  template <class T>
  static bool Parse(std::string_view text, T& out) {
    if constexpr (api::Optional<T>) {
      return Parse(text, out.emplace());
    } else if constexpr (api::List<T>) {
      for (const auto item : SplitAt(text, ',')) {
        if (!item.empty()) out.emplace_back(item);
      }
      return true;
    } else if constexpr (std::same_as<T, bool>) {
      out = text.empty() || text == "true";
      return out || text == "false";
    } else {
      return api::FromWord(text, out) || std::same_as<T, std::string>;
    }
  }
  void Refuse(const api::Parameter& parameter, std::string_view value);

  std::string_view invalid_query_;
  bool first_value_counts_;
  std::string_view path_value_;
  std::vector<QueryParameter> query_;
  std::string_view body_;
  Status status_;
};

// It leaves out the parameters that have their type's default value.
class ParameterWriter {
 public:
  explicit ParameterWriter(const RouteSpec& route) : path_(route.path) {}

  void Path(const api::Parameter& /*parameter*/, const auto& value) {
    path_.replace(path_.find('*'), 1, EncodeFormValue(api::ToWord(value)));
  }
  template <class T>
  void Query(const api::Parameter& parameter, const T& value) {
    if (value == T{} && !parameter.required) return;
    query_.append(query_.empty() ? "?" : "&").append(parameter.name);
    if constexpr (!std::same_as<T, bool>) query_ += "=" + EncodeFormValue(api::ToWord(value));
  }
  void Body(const api::Parameter& /*parameter*/, const std::string& value) { body_ = value; }

  std::string target() const { return path_ + query_; }
  // A view of the request's member.
  std::string_view body() const { return body_; }

 private:
  std::string path_;
  std::string query_;
  std::string_view body_;
};

}  // namespace kronika::broker::admin
