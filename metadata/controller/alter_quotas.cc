// See alter_quotas.h.
#include "metadata/controller/alter_quotas.h"

#include <fmt/format.h>

#include <cmath>

#include "base/text/utf8.h"
#include "metadata/controller/refuse.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

Status CheckQuotaValue(QuotaType type, double value) {
  if (value <= 0 || !std::isfinite(value))
    return Refused(fmt::format("Quota {} must be greater than 0", NameOf(type)));
  if (type == QuotaType::kRequest || type == QuotaType::kMutation) return {};
  const std::int64_t most = type == QuotaType::kConnection ? kIntMax : kLongMax;
  if (value > static_cast<double>(most))
    return Refused(fmt::format("Quota {} may be {} at most", NameOf(type), most));
  if (value < 1 || std::fmod(value, 1) > 1e-6)
    return Refused(fmt::format("{} cannot be a fractional value.", NameOf(type)));
  return {};
}

}  // namespace

Status CheckQuotaEntity(const QuotaEntity& entity) {
  if (entity == QuotaEntity{}) return Refused("a quota needs a user, a client id or an IP address");
  for (const auto& [type, member] : kEntityTypes) {
    const std::string name = (entity.*member).value_or("");
    if (name.size() > kQuotaNameBytesMax || !IsUtf8(name))
      return Refused(
          fmt::format("the {} must be UTF-8 of {} bytes at most", type, kQuotaNameBytesMax));
  }
  if (!entity.ip) return {};
  if (entity.user || entity.client_id)
    return Refused("an IP address quota cannot also specify a user or a client id");
  if (NormalAddress(*entity.ip) == *entity.ip) return {};
  return Refused(fmt::format("{} is not an IP address; host names are not resolved", *entity.ip));
}

Status CheckQuota(const QuotaSet& change) {
  const auto& [entity, type] = change.key;
  KRONIKA_TRY(CheckQuotaEntity(entity));
  if (!change.value) return {};
  if (entity.ip.has_value() != (type == QuotaType::kConnection)) {
    return Refused(fmt::format("{} applies only to {}", NameOf(type),
                               entity.ip ? "users and client ids" : "IP addresses"));
  }
  return CheckQuotaValue(type, *change.value);
}

Result<Records> AlterQuotas(const ControllerView& view, std::span<const QuotaSet> changes) {
  Records out;
  std::size_t added = 0;
  for (const QuotaSet& change : changes) {
    KRONIKA_TRY(CheckQuota(change));
    const double* now = view.image.quotas.Find(change.key);
    if (now != nullptr ? change.value == *now : !change.value) continue;
    if (now == nullptr) ++added;
    out.emplace_back(change);
  }
  if (out.size() > kQuotaChangesMax || EncodeRecords(out).size() > view.entry_bytes_max)
    return Refused("the request is too large, so nothing was changed: send fewer changes");
  if (view.image.quotas.size() + added > kQuotasMax) {
    return Refused(fmt::format(
        "a cluster can have at most {} quotas: delete some, or set a default", kQuotasMax));
  }
  return out;
}

}  // namespace kronika::metadata
