// See bucket.h.
#include "services/backup/bucket/bucket.h"

namespace kronika::backup {

Result<bool> Bucket::HasAny(const std::string& prefix) const {
  KRONIKA_ASSIGN(const auto page, List({.prefix = prefix, .keys_max = 1}));
  return !page.objects.empty();
}

Status Bucket::ForEach(const std::string& prefix,
                       const std::function<Status(const ListedObject&)>& visit) const {
  for (ListRequest request{.prefix = prefix};;) {
    KRONIKA_ASSIGN(const auto page, List(request));
    for (const ListedObject& object : page.objects) KRONIKA_TRY(visit(object));
    if (!page.truncated) return {};
    request.start_after = page.objects.back().key;
  }
}

Result<Slice> Bucket::GetWhole(const ListedObject& object, std::uint64_t bytes_max) const {
  if (object.bytes == 0 || object.bytes > bytes_max)
    return Fail(ErrorCode::kCorruption, "the object has an invalid size", UrlOf(object.key));
  return Get(object.key, {.bytes = object.bytes});
}

}  // namespace kronika::backup
