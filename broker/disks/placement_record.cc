// See placement_record.h.
#include "broker/disks/placement_record.h"

#include "base/bytes.h"
#include "broker/model/store_keys.h"

namespace kronika::broker {
namespace {

constexpr std::uint8_t kRetiredFlag = 1;
constexpr std::uint8_t kSwapFlag = 2;

}  // namespace

void PutPlacement(const std::string& folder, const Placement& placement, KvBatch& batch) {
  const std::string key = std::string(kFolderPrefix) + folder;
  if (placement == Placement()) return batch.Delete(key);
  const auto flags = static_cast<std::uint8_t>((placement.is_retired ? kRetiredFlag : 0) |
                                               (placement.swap_is_pending ? kSwapFlag : 0));
  batch.Put(key, LeWriter().Int(placement.dir).Int(placement.wanted).Int(flags).Take());
}

Result<PlacementMap> LoadPlacements(const Kv& kv) {
  KRONIKA_ASSIGN(const auto pairs, kv.Scan(kFolderPrefix));
  PlacementMap out;
  for (const auto& [key, value] : pairs) {
    LeReader in(AsBytes(value));
    Placement& placement = out[key.substr(kFolderPrefix.size())];
    placement.dir = in.Int<DataDirId>();
    placement.wanted = in.Int<DataDirId>();
    const auto flags = in.Int<std::uint8_t>();
    if (!in.ok() || in.left() != 0 || flags > (kRetiredFlag | kSwapFlag))
      return Fail(ErrorCode::kCorruption, "the record " + key + " is malformed", "store");
    placement.is_retired = (flags & kRetiredFlag) != 0;
    placement.swap_is_pending = (flags & kSwapFlag) != 0;
  }
  return out;
}

}  // namespace kronika::broker
