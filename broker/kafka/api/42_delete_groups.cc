// DeleteGroups (key 42), versions 0-3: groups without members go, with their offsets. From
// version 3 on an error has a text.
#include "proto/kafka/delete_groups.h"

#include <functional>

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/repeats.h"

namespace kronika::broker {
namespace {

using kafka::DeleteGroupsRequest;
using kafka::DeleteGroupsResponse;

void Answer(const Services& services, const RequestContext&, Allowed<DeleteGroupsRequest> request,
            Reply<DeleteGroupsResponse> reply) {
  DropRepeats(request->groups_names, std::identity());
  const auto& names = request->groups_names;
  DeleteGroupsResponse response;
  for (const auto name : names) response.results.emplace_back().group_id = name;
  const auto gathered = Gather(std::move(reply), std::move(response));
  gathered->SendAfter(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto done = gathered->Expect([i](DeleteGroupsResponse& all, const GroupAnswer& answer) {
      auto& out = all.results[i];
      out.error_code = UnpackError(answer);
      if (out.error_code != KafkaError::kNone) out.error_message = kafka::Text(out.error_code);
    });
    services.groups->CallInTime(names[i], DeleteGroupCall{std::string(names[i])}, std::move(done));
  }
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DeleteGroups, &broker::Answer)
