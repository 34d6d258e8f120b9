// The OpenAPI 3.0 document of the admin port, derived from routes.h and the structs of broker/api.
//
// Pure; any thread. It describes the JSON of each report, and so declares ?format=json as required
// where a route's default is a released line format.
#pragma once

#include <string>
#include <string_view>

namespace kronika::broker::admin {

std::string OpenApiDocument(std::string_view release);

}  // namespace kronika::broker::admin
