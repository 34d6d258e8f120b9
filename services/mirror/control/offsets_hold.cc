// See offsets_hold.h.
#include "services/mirror/control/offsets_hold.h"

#include "base/text/name_list.h"

namespace kronika::mirror::control {

namespace {

// Empty: the partition holds nothing back.
std::string CauseOfHold(const broker::MirrorPartitionReport& partition, std::int64_t end) {
  // A stopped partition may have other records at these offsets.
  if (partition.stop != broker::MirrorStop::kNone) return "stopped";
  if (partition.stable_offset >= end) return "";
  if (partition.copied_end < end) return "not caught up";
  return fmt::format("open transaction at offset {}", partition.stable_offset);
}

}  // namespace

std::vector<Holder> FindHolders(const broker::MirrorLinkReport& report, const Ends& ends) {
  std::vector<Holder> out;
  for (const broker::MirrorTopicReport& topic : report.topics) {
    if (topic.mirror.state != metadata::MirrorState::kMirroring) continue;
    const auto found = ends.find(topic.name);
    const std::size_t known = found == ends.end() ? 0 : found->second.size();
    for (std::size_t at = 0; at < std::max(known, topic.partitions.size()); ++at) {
      std::string cause =
          at < topic.partitions.size()
              ? CauseOfHold(topic.partitions[at], at < known ? found->second[at] : -1)
              : "not created yet";
      if (!cause.empty())
        out.push_back({{topic.name, static_cast<std::int32_t>(at)}, std::move(cause)});
    }
  }
  return out;
}

std::vector<Holder> FindRecreatedHolders(const client::ClusterInfo& source,
                                         const std::vector<metadata::TopicPtr>& topics) {
  std::vector<Holder> out;
  for (const metadata::TopicPtr& topic : topics) {
    if (FindSourceTopic(source, topic->name) == nullptr || FindOriginal(source, *topic) != nullptr)
      continue;
    for (std::int32_t at = 0; at < std::ssize(topic->partitions); ++at)
      out.push_back({{topic->name, at}, "recreated at the source"});
  }
  return out;
}

std::string DescribeHold(const std::vector<Holder>& holders, bool overdue) {
  std::vector<std::string> names;
  for (const Holder& each : holders)
    names.push_back(fmt::format("{} ({})", each.where.Describe(), each.cause));
  return fmt::format("group offsets {} for {}",
                     overdue ? "have not been copied for over a minute; they wait" : "wait",
                     FirstNames(std::move(names)));
}

}  // namespace kronika::mirror::control
