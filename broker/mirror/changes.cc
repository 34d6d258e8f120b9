// See changes.h.
#include "broker/mirror/changes.h"

#include <utility>

#include "broker/rpc/admin_forwarder.h"
#include "proto/controller.pb.h"

namespace kronika::broker {

void ChangeMirrors(AdminForwarder& admin, const metadata::Caller& caller,
                   const metadata::Records& wanted, Instant deadline, Callback<void> done) {
  wire::ChangeMirrors request;
  request.set_records(metadata::EncodeRecords(wanted));
  admin.Call<op::ChangeMirrors>(caller, std::move(request), deadline,
                                [done = std::move(done)](const Result<Nothing>& committed) mutable {
                                  done(committed ? Status() : std::unexpected(committed.error()));
                                });
}

void FollowTopics(AdminForwarder& admin, const Uuid& link, const std::vector<FollowedTopic>& topics,
                  Instant deadline, Callback<std::vector<std::string>> done) {
  wire::FollowTopics request;
  request.set_link(link.bytes.data(), link.bytes.size());
  for (const FollowedTopic& topic : topics) {
    auto& added = *request.add_topics();
    added.set_name(topic.name);
    added.set_source_topic(topic.source_topic.bytes.data(), topic.source_topic.bytes.size());
    added.set_partitions(topic.partitions);
    added.set_source_epoch(topic.source_epoch);
    for (const auto& [name, value] : topic.configs) {
      added.add_configs(name);
      added.add_configs(value);
    }
  }
  auto answered = [count = request.topics_size(),
                   done = std::move(done)](const Result<wire::TopicsFollowed>& response) mutable {
    if (!response) return done(std::unexpected(response.error()));
    if (response->refusals_size() != count)
      return done(Fail(ErrorCode::kCorruption, "the controller did not answer for each topic"));
    done(std::vector<std::string>(response->refusals().begin(), response->refusals().end()));
  };
  admin.Call<op::FollowTopics>(metadata::TheCluster(), std::move(request), deadline,
                               std::move(answered));
}

}  // namespace kronika::broker
