// Query: the parameters behind the question mark of a request. Unknown ones are ignored, because
// clients send those of newer registries.
//
// Pure; any thread.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/query.h"
#include "services/registry/api/errors.h"
#include "services/registry/state/state.h"

namespace kronika::registry {

// The part of a list that `offset` and `limit` choose.
struct Page {
  std::size_t offset = 0;
  std::size_t limit = SIZE_MAX;

  Json Of(std::vector<Json> all) const {
    all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(std::min(offset, all.size())));
    all.resize(std::min(limit, all.size()));
    return Json::Array(std::move(all));
  }
};

class Query {
 public:
  explicit Query(std::string_view text = {});

  // The first value; empty if there is none.
  std::string_view Text(std::string_view name) const;
  std::vector<std::string_view> All(std::string_view name) const;
  // Whether the value is "true", in any case.
  bool Flag(std::string_view name) const;
  // By `deleted` and `deletedOnly`.
  Showing showing() const;
  ApiResult<Page> page() const;

 private:
  std::vector<QueryParameter> parameters_;
};

}  // namespace kronika::registry
