// See errors.h.
#include "services/registry/api/errors.h"

#include <fmt/format.h>

#include <utility>

#include "schema/json_writer.h"

namespace kronika::registry {

Reply ErrorReply(const ApiError& error) {
  const int code = std::to_underlying(error.code);
  return {.status = code < 1000 ? code : code / 100,
          .body = fmt::format(R"({{"error_code":{},"message":{}}})", code,
                              schema::QuoteJson(error.message))};
}

}  // namespace kronika::registry
