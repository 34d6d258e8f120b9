// See parameters.h.
#include "broker/admin/parameters.h"

namespace kronika::broker::admin {

ParameterReader::ParameterReader(const RouteSpec& route, const HttpRequest& request)
    : invalid_query_(route.invalid_query),
      first_value_counts_(route.method == "POST"),
      body_(request.body) {
  std::string_view query = request.target;
  const std::string_view path = TakePart(query, '?');
  query_ = ParseQuery(query);
  if (const std::size_t star = route.path.find('*'); star != std::string_view::npos)
    path_value_ = path.substr(star, path.size() + 1 - route.path.size());
}

std::optional<std::string> ParameterReader::Take(std::string_view name) {
  std::optional<std::string> out;
  for (QueryParameter& each : query_) {
    if (each.name == name && !(out && first_value_counts_)) out = std::move(each.value);
  }
  std::erase_if(query_, [&](const QueryParameter& each) { return each.name == name; });
  return out;
}

void ParameterReader::Refuse(const api::Parameter& parameter, std::string_view value) {
  if (!status_) return;
  std::string text(parameter.refusal);
  if (const std::size_t place = text.find("{}"); place != std::string::npos)
    text.replace(place, 2, value);
  status_ = Fail(ErrorCode::kInvalidArgument, std::move(text));
}

Status ParameterReader::Finish() const {
  if (!status_ || query_.empty() || invalid_query_.empty()) return status_;
  return Fail(ErrorCode::kInvalidArgument, std::string(invalid_query_));
}

}  // namespace kronika::broker::admin
