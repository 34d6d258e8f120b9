// AlterClientQuotas (key 49), versions 0-1: sets and removes quotas. Any broker takes it.
//
// A wrong entry is refused here as a whole, and the controller commits all others together.
// Source: Kafka protocol guide; KIP-546.
#include "proto/kafka/alter_client_quotas.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "broker/kafka/api/serve.h"
#include "metadata/controller/alter_quotas.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

using kafka::AlterClientQuotasRequest;
using kafka::AlterClientQuotasResponse;
using metadata::QuotaEntity;

constexpr Duration kAlterQuotasTimeout = std::chrono::seconds(20);  // the request names none

Result<QuotaEntity> ReadQuotaEntity(const AlterClientQuotasRequest::Entry& entry) {
  QuotaEntity out;
  for (const auto& part : entry.entity) {
    const auto* type = metadata::FindEntityType(part.entity_type);
    if (type == nullptr)
      return Fail(ErrorCode::kInvalidArgument,
                  "unsupported quota entity type: use user, client-id or ip");
    if (part.entity_name == "")
      return Fail(ErrorCode::kInvalidArgument, fmt::format("Empty {} not supported", type->name));
    out.*type->member = part.entity_name.value_or("");
  }
  if (std::string normal = metadata::NormalAddress(out.ip.value_or("")); !normal.empty())
    out.ip = std::move(normal);
  KRONIKA_TRY(metadata::CheckQuotaEntity(out));
  return out;
}

// `mentions` says how often the request names each entity.
Status AddQuotaChanges(const AlterClientQuotasRequest::Entry& entry,
                       const std::map<QuotaEntity, int>& mentions, wire::AlterQuotas& call) {
  KRONIKA_ASSIGN(const auto entity, ReadQuotaEntity(entry));
  if (mentions.at(entity) > 1)
    return Fail(ErrorCode::kInvalidArgument, "the entity is in the request more than once");
  std::vector<metadata::QuotaSet> changes;
  std::set<std::string_view> keys;
  for (const auto& op : entry.ops) {
    if (!keys.insert(op.key).second)
      return Fail(ErrorCode::kInvalidArgument,
                  "a quota key is specified more than once for the same entity");
    const auto type = metadata::ParseQuotaType(op.key);
    if (!type && op.remove) continue;  // as in Kafka
    if (!type) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("Invalid configuration key; the quotas are {}",
                              fmt::join(metadata::kQuotaNames, ", ")));
    }
    changes.push_back({{entity, *type}, op.remove ? std::nullopt : std::optional(op.value)});
    KRONIKA_TRY(metadata::CheckQuota(changes.back()));
  }
  for (const auto& change : changes) call.add_changes(metadata::EncodeQuota(change));
  return {};
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<AlterClientQuotasRequest> request, Reply<AlterClientQuotasResponse> reply) {
  std::map<QuotaEntity, int> mentions;
  for (const auto& entry : request->entries) {
    if (const auto entity = ReadQuotaEntity(entry)) ++mentions[*entity];
  }
  auto response = MakeErrorResponse(*request, KafkaError::kNone);
  wire::AlterQuotas call;
  call.set_validate_only(request->validate_only);
  for (std::size_t i = 0; auto& out : response.entries) {
    const Status added = AddQuotaChanges(request->entries[i++], mentions, call);
    out.error_message.reset();
    if (added) continue;
    out.error_code = FromError(added.error());
    out.error_message = added.error().text;
  }
  if (call.changes().empty()) return reply(response);
  services.admin->Call<op::AlterQuotas>(
      *context.caller, std::move(call), services.loop->Now() + kAlterQuotasTimeout,
      [response = std::move(response),
       reply = std::move(reply)](const Result<Nothing>& done) mutable {
        for (auto& out : response.entries) {
          if (done || out.error_code != KafkaError::kNone) continue;
          out.error_code = FromError(done.error());
          out.error_message = done.error().text;
        }
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterClientQuotas, &broker::Answer)
