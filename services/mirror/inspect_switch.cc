// What `kronika mirror switch` needs of both clusters; see inspect_jobs.h.
#include "client/transactions.h"
#include "proto/kafka/leave_group.h"
#include "services/mirror/control/offsets.h"
#include "services/mirror/inspect_jobs.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror::inspect {
namespace {

Result<std::set<control::SourceGroup>> FindGroupsInUse(control::Session& session,
                                                       const metadata::Image& image) {
  KRONIKA_ASSIGN(auto groups, control::ListGroupsWithMembers(session));
  if (groups.empty()) return groups;
  KRONIKA_ASSIGN(auto offsets, control::ReadGroupOffsets(session));
  control::KeepOffsetsOfMirrors(image, session.link.id, offsets.groups);
  std::erase_if(groups, [&](const auto& each) { return !offsets.groups.contains(each); });
  return groups;
}

Status RemoveAllMembers(client::Cluster& local, const std::string& group) {
  client::Coordinator coordinator(local, group);
  KRONIKA_ASSIGN(const auto info, client::DescribeGroup(coordinator, local.RequestDeadline()));
  if (info.members.empty()) return {};
  kafka::LeaveGroupRequest request;
  request.group_id = group;
  for (const client::GroupMemberInfo& member : info.members)
    request.members.push_back({.member_id = member.member_id});
  constexpr kafka::VersionRange kManyMembersVersions{3, 5};
  const auto error_of = [](const auto& response) { return response.error_code; };
  KRONIKA_ASSIGN(const auto response, coordinator.Call(request, local.RequestDeadline(), error_of,
                                                       kManyMembersVersions));
  if (response.error_code == kafka::KafkaError::kNone) return {};
  return std::unexpected(client::FromKafka(response.error_code, coordinator.Describe()));
}

}  // namespace

Result<Site> RunJob(const JobContext& context, const SiteRequest& request) {
  const metadata::Image& image = *context.image;
  Site out{.metadata_version = image.format_version, .site_switch = image.site_switch};
  image.brokers.ForEach([&](BrokerId, const metadata::Broker& broker) {
    if (broker.state == metadata::BrokerState::kGone) return;
    for (const metadata::Listener& each : broker.listeners)
      out.listeners.push_back({each.name, each.address.Describe()});
  });
  for (const auto& [first, end] : metadata::OwnProducerIds(image))
    out.own_producer_ids.push_back({first, end});
  image.mirror_links.ForEach([&](const Uuid&, const auto& link) {
    if (link->state != metadata::LinkState::kEnded) {
      out.unended_links.push_back(link->name);
    } else if (link->switch_attempt != 0) {
      out.switched_links.push_back(link->name);
    }
  });
  KRONIKA_ASSIGN(const auto applied, context.target->AskForSwitch());
  for (const auto& [broker, state] : applied) {
    if (state != out.site_switch) out.brokers_behind.push_back(broker.value);
  }
  if (!request.lists_transactions) return out;
  client::Cluster local(context.own);
  KRONIKA_ASSIGN(const auto open,
                 client::ListTransactions(local, {"Ongoing", "PrepareCommit", "PrepareAbort"}));
  for (const client::TransactionInfo& each : open) out.open_transactions.push_back(each.id);
  return out;
}

Result<LinkClients> RunJob(const JobContext& context, const ClientsRequest& request) {
  const metadata::MirrorLink* link = metadata::FindMirrorLink(*context.image, request.link);
  if (link == nullptr) return Fail(ErrorCode::kUnavailable, "this broker does not know the link");
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, *link));
  client::Cluster source(std::move(options));
  client::Cluster local(context.own);
  control::Session session{*link, source, local, *context.target};
  KRONIKA_ASSIGN(const auto info, source.DescribeBrokers());
  LinkClients out;
  for (const client::BrokerInfo& broker : info.brokers)
    out.source_addresses.push_back(broker.address.Describe());
  KRONIKA_ASSIGN(const auto groups, FindGroupsInUse(session, *context.image));
  for (const auto& [name, kind] : groups) {
    if (request.removes_members && kind != client::GroupKind::kShare) {
      KRONIKA_TRY(RemoveAllMembers(local, name));
    } else {
      out.groups_in_use.push_back(name);
    }
  }
  return out;
}

}  // namespace kronika::mirror::inspect
