// DescribeClientQuotas (key 48), versions 0-1: the quotas whose entities match a filter.
//
// Source: Kafka protocol guide; KIP-546.
#include "proto/kafka/describe_client_quotas.h"

#include <map>

#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::DescribeClientQuotasRequest;
using kafka::DescribeClientQuotasResponse;

enum class MatchType : std::uint8_t { kExact, kDefault, kAny };

struct QuotaFilter {
  struct Component {
    MatchType match = MatchType::kAny;
    std::string name;
  };
  std::map<std::string_view, Component> components;  // by entity type
  bool strict = false;                               // an entity may have no other types

  bool Matches(const metadata::QuotaEntity& entity) const {
    return std::ranges::all_of(metadata::kEntityTypes, [&](const metadata::EntityType& type) {
      const auto& name = entity.*type.member;
      const auto found = components.find(type.name);
      if (found == components.end()) return !strict || !name;
      const auto& [match, wanted] = found->second;
      return name && (match == MatchType::kAny ||
                      (*name == wanted && name->empty() == (match == MatchType::kDefault)));
    });
  }
};

Result<QuotaFilter> ReadQuotaFilter(const DescribeClientQuotasRequest& request) {
  QuotaFilter out{.strict = request.strict};
  for (const auto& component : request.components) {
    const auto* type = metadata::FindEntityType(component.entity_type);
    if (type == nullptr) {
      return Fail(
          component.entity_type.empty() ? ErrorCode::kInvalidArgument : ErrorCode::kUnsupported,
          "unsupported quota entity type: use user, client-id or ip");
    }
    const auto match = static_cast<MatchType>(component.match_type);
    if (match > MatchType::kAny || component.match.has_value() != (match == MatchType::kExact))
      return Fail(ErrorCode::kInvalidArgument,
                  "invalid quota filter: match type 0 requires a name, and types 1 and 2 must not "
                  "have one");
    std::string name(component.match.value_or(""));
    if (type->name == "ip") name = metadata::NormalAddress(name);
    if (!out.components.insert({type->name, {match, std::move(name)}}).second)
      return Fail(ErrorCode::kInvalidArgument, "an entity type is in the filter more than once");
  }
  if (out.components.contains("ip") && out.components.size() > 1)
    return Fail(ErrorCode::kInvalidArgument,
                "a quota filter cannot combine ip with user or client-id");
  return out;
}

DescribeClientQuotasResponse ListQuotas(const metadata::Image& image, const QuotaFilter& filter) {
  DescribeClientQuotasResponse response;
  response.error_message.reset();
  auto& entries = response.entries.emplace();
  const metadata::QuotaEntity* last = nullptr;
  image.quotas.ForEach([&](const metadata::QuotaKey& key, double value) {
    if (!filter.Matches(key.entity)) return;
    if (last == nullptr || *last != key.entity)
      AddToMessage(key.entity, entries.emplace_back().entity);
    last = &key.entity;
    entries.back().values.push_back({.key = std::string(NameOf(key.type)), .value = value});
  });
  return response;
}

void Answer(const Services& services, const RequestContext& /*context*/,
            Allowed<DescribeClientQuotasRequest> request,
            Reply<DescribeClientQuotasResponse> reply) {
  auto filter = ReadQuotaFilter(*request);
  if (!filter) {
    const bool unknown = filter.error().code == ErrorCode::kUnsupported;
    return reply(MakeErrorResponse(
        *request, unknown ? KafkaError::kUnsupportedVersion : KafkaError::kInvalidRequest,
        filter.error().text));
  }
  const auto response = std::make_shared<DescribeClientQuotasResponse>();
  services.loop->Background(
      [response, image = services.metadata->Image(), filter = std::move(*filter)] {
        *response = ListQuotas(*image, filter);
      },
      [response, &loop = *services.loop, reply = std::move(reply)]() mutable {
        std::move(reply).SendInBackground(loop, std::move(*response));
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeClientQuotas, &broker::Answer)
