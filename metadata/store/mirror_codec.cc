// Mirror links, mirrored topics and their records; see codec_parts.h.
#include <utility>

#include "metadata/store/codec_parts.h"

namespace kronika::metadata {
namespace {

void PutMirrorFilter(wire::MirrorFilter& out, const MirrorFilter& filter) {
  out.mutable_include()->Add(filter.include.begin(), filter.include.end());
  out.mutable_exclude()->Add(filter.exclude.begin(), filter.exclude.end());
}

void TakeMirrorFilter(const wire::MirrorFilter& in, MirrorFilter& filter) {
  filter.include.assign(in.include().begin(), in.include().end());
  filter.exclude.assign(in.exclude().begin(), in.exclude().end());
}

}  // namespace

void Put(wire::TopicMirror& out, const TopicMirror& mirror) {
  Put(*out.mutable_link(), mirror.link);
  Put(*out.mutable_source_topic(), mirror.source_topic);
  out.set_period(mirror.period);
  out.set_state(std::to_underlying(mirror.state));
  out.set_epoch_floor(mirror.epoch_floor.value);
  for (const std::int64_t offset : mirror.begins_at) out.add_begins_at(offset);
  if (mirror.switched_at_ms >= 0) out.set_switched_at_ms(mirror.switched_at_ms);
  if (mirror.shared_producer_ids_end != INT64_MAX)
    out.set_shared_producer_ids_end(mirror.shared_producer_ids_end);
}

bool Take(const wire::TopicMirror& in, TopicMirror& mirror) {
  mirror.period = in.period();
  mirror.epoch_floor = {in.epoch_floor()};
  mirror.begins_at.assign(in.begins_at().begin(), in.begins_at().end());
  if (in.has_switched_at_ms()) mirror.switched_at_ms = in.switched_at_ms();
  if (in.has_shared_producer_ids_end())
    mirror.shared_producer_ids_end = in.shared_producer_ids_end();
  return Take(in.link(), mirror.link) && Take(in.source_topic(), mirror.source_topic) &&
         TakeUpTo(in.state(), MirrorState::kFailedOver, mirror.state);
}

void Put(wire::MirrorLinkCreated& out, const MirrorLinkCreated& record) {
  out.set_skipped_producer_ids(record.skipped_producer_ids);
  wire::MirrorLink& stored = *out.mutable_link();
  const MirrorLink& link = record.link;
  stored.set_name(link.name);
  Put(*stored.mutable_id(), link.id);
  stored.mutable_bootstrap()->Add(link.bootstrap.begin(), link.bootstrap.end());
  stored.set_source_cluster(link.source_cluster);
  stored.set_profile(link.profile);
  PutMirrorFilter(*stored.mutable_topics(), link.topics);
  PutMirrorFilter(*stored.mutable_groups(), link.groups);
  stored.set_bytes_per_second(link.bytes_per_second);
  stored.set_replication_factor(link.replication_factor);
  stored.set_copies_offsets(link.copies_offsets);
  stored.set_copies_acls(link.copies_acls());
  if (link.narrows_acls()) stored.set_narrowed_acls(std::to_underlying(link.acls));
  stored.set_copies_quotas(link.copies_quotas);
  stored.set_state(std::to_underlying(link.state));
  stored.set_switch_attempt(link.switch_attempt);
  stored.mutable_ended_topics()->Add(link.ended_topics.begin(), link.ended_topics.end());
  for (const auto& [topic, floor] : link.ended_floors) {
    wire::EndedFloor& each = *stored.add_ended_floors();
    each.set_topic(topic);
    each.set_epoch_floor(floor.value);
  }
}

bool Take(const wire::MirrorLinkCreated& in, MirrorLinkCreated& record) {
  record.skipped_producer_ids = in.skipped_producer_ids();
  const wire::MirrorLink& stored = in.link();
  MirrorLink& link = record.link;
  link.name = stored.name();
  link.bootstrap.assign(stored.bootstrap().begin(), stored.bootstrap().end());
  link.source_cluster = stored.source_cluster();
  link.profile = stored.profile();
  TakeMirrorFilter(stored.topics(), link.topics);
  TakeMirrorFilter(stored.groups(), link.groups);
  link.bytes_per_second = stored.bytes_per_second();
  link.replication_factor = static_cast<std::int16_t>(stored.replication_factor());
  link.copies_offsets = stored.copies_offsets();
  link.acls = stored.copies_acls() ? AclScope::kAll : AclScope::kNone;
  if (stored.narrowed_acls() != 0 &&
      !TakeUpTo(stored.narrowed_acls(), AclScope::kMirroredBack, link.acls))
    return false;
  link.copies_quotas = stored.copies_quotas();
  link.switch_attempt = stored.switch_attempt();
  link.ended_topics.assign(stored.ended_topics().begin(), stored.ended_topics().end());
  for (const auto& each : stored.ended_floors())
    link.ended_floors[each.topic()] = {each.epoch_floor()};
  return link.replication_factor == stored.replication_factor() && Take(stored.id(), link.id) &&
         TakeUpTo(stored.state(), LinkState::kEnded, link.state);
}

void Put(wire::MirrorLinkPaused& out, const MirrorLinkPaused& record) {
  Put(*out.mutable_link(), record.link);
  out.set_paused(record.paused);
}

bool Take(const wire::MirrorLinkPaused& in, MirrorLinkPaused& record) {
  record.paused = in.paused();
  return Take(in.link(), record.link);
}

void Put(std::string& out, const MirrorLinkDeleted& record) {
  Put(out, record.link);
}

bool Take(const std::string& in, MirrorLinkDeleted& record) {
  return Take(in, record.link);
}

void Put(wire::MirrorBegun& out, const MirrorBegun& record) {
  Put(*out.mutable_topic(), record.topic);
  Put(*out.mutable_mirror(), record.mirror);
}

bool Take(const wire::MirrorBegun& in, MirrorBegun& record) {
  return Take(in.topic(), record.topic) && Take(in.mirror(), record.mirror);
}

void Put(wire::MirrorEnded& out, const MirrorEnded& record) {
  Put(*out.mutable_link(), record.link);
  out.set_state(std::to_underlying(record.state));
  for (const Uuid& topic : record.topics) Put(*out.add_topics(), topic);
  out.set_switch_attempt(record.switch_attempt);
  if (record.at_ms >= 0) out.set_at_ms(record.at_ms);
  if (record.shared_producer_ids_end != INT64_MAX)
    out.set_shared_producer_ids_end(record.shared_producer_ids_end);
}

bool Take(const wire::MirrorEnded& in, MirrorEnded& record) {
  record.switch_attempt = in.switch_attempt();
  if (in.has_at_ms()) record.at_ms = in.at_ms();
  if (in.has_shared_producer_ids_end())
    record.shared_producer_ids_end = in.shared_producer_ids_end();
  for (const std::string& topic : in.topics()) {
    if (!Take(topic, record.topics.emplace_back())) return false;
  }
  return Take(in.link(), record.link) &&
         TakeUpTo(in.state(), MirrorState::kFailedOver, record.state);
}

void Put(wire::MirrorAclSet& out, const MirrorAclSet& record) {
  Put(*out.mutable_link(), record.link);
  Put(*out.mutable_acl(), record.acl);
  out.set_present(record.present);
}

bool Take(const wire::MirrorAclSet& in, MirrorAclSet& record) {
  record.present = in.present();
  return Take(in.link(), record.link) && Take(in.acl(), record.acl);
}

void Put(wire::MirrorQuotaSet& out, const MirrorQuotaSet& record) {
  Put(*out.mutable_link(), record.link);
  Put(*out.mutable_quota(), record.quota);
}

bool Take(const wire::MirrorQuotaSet& in, MirrorQuotaSet& record) {
  return Take(in.link(), record.link) && Take(in.quota(), record.quota);
}

void Put(wire::SiteSwitch& out, const SiteSwitch& state) {
  out.set_phase(std::to_underlying(state.phase));
  out.set_target_cluster(state.target_cluster);
  out.mutable_listeners()->Add(state.listeners.begin(), state.listeners.end());
  out.set_link(state.link);
  out.set_attempt(state.attempt);
}

bool Take(const wire::SiteSwitch& in, SiteSwitch& state) {
  state.target_cluster = in.target_cluster();
  state.listeners.assign(in.listeners().begin(), in.listeners().end());
  state.link = in.link();
  state.attempt = in.attempt();
  return TakeUpTo(in.phase(), SwitchPhase::kStandby, state.phase);
}

void Put(wire::SiteSwitchSet& out, const SiteSwitchSet& record) {
  Put(*out.mutable_state(), record.state);
  Put(*out.mutable_from(), record.from);
}

bool Take(const wire::SiteSwitchSet& in, SiteSwitchSet& record) {
  return Take(in.state(), record.state) && Take(in.from(), record.from);
}

void Put(wire::SwitchAttemptSet& out, const SwitchAttemptSet& record) {
  Put(*out.mutable_link(), record.link);
  out.set_attempt(record.attempt);
}

bool Take(const wire::SwitchAttemptSet& in, SwitchAttemptSet& record) {
  record.attempt = in.attempt();
  return Take(in.link(), record.link);
}

}  // namespace kronika::metadata
