// Counting, and finding causes; see state_report.h.
#include "broker/handlers/state_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "metadata/controller/broker_states.h"
#include "metadata/controller/brokers/departures.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/controller/moves.h"
#include "metadata/image/losses.h"

namespace kronika::broker {
namespace {

using metadata::BrokerState;

constexpr std::size_t kReasonsMax = 10;

std::string Numbers(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> out;
  for (const BrokerId id : brokers) out.push_back(id.value);
  return fmt::format("{}", fmt::join(out, ", "));
}

class Report {
 public:
  Report(const StateFacts& facts, api::StateSummary& out) : facts_(facts), out_(out) {}

  void Look(const metadata::Topic& topic, const metadata::Partition& partition) {
    const auto now = facts_.leadership.Find(topic.id, partition.number);
    const bool leads = now.leader == out_.id;
    if (leads) ++out_.leads;
    if (!partition.members.ReplicaOf(out_.id).valid()) return;
    ++out_.replicas;
    out_.bytes += facts_.bytes_here(partition.group);
    if (leads && partition.members.voters.size() == 1) ++out_.alone;
    std::string why;
    if (out_.state == NameOf(BrokerState::kLeaving)) {
      why = WhyItStays(partition.members, now);
    } else if (leads && out_.state == NameOf(BrokerState::kDrained)) {
      why = WhyItLeads(partition.members, now.in_sync);
    }
    if (!why.empty()) Add(metadata::PartitionLabel(topic, partition) + ": " + why);
  }

  void LookAtMetadata() {
    if (facts_.leadership.Controller() != out_.id) return;
    ++out_.leads;
    const metadata::GroupMembers& members = facts_.image.metadata_group;
    if (out_.state == NameOf(BrokerState::kServing)) return;
    const std::string why = WhyItLeads(members, metadata::BrokersOf(members.voters));
    if (!why.empty()) Add("the metadata group: " + why);
  }

 private:
  void Add(std::string why) {
    if (++out_.stuck <= kReasonsMax) out_.reasons.push_back(std::move(why));
  }

  std::vector<BrokerId> Away(const std::vector<BrokerId>& brokers) const {
    std::vector<BrokerId> out;
    std::ranges::copy_if(brokers, std::back_inserter(out),
                         [this](BrokerId id) { return !facts_.leadership.IsLive(id); });
    return out;
  }

  // Empty: it is being handed over.
  std::string WhyItLeads(const metadata::GroupMembers& members,
                         const std::vector<BrokerId>& in_sync) const {
    std::vector<BrokerId> others = metadata::BrokersOf(members.voters);
    std::erase(others, out_.id);
    if (others.empty()) return "its only replica is on this broker";
    const std::vector<BrokerId> away = Away(others);
    const auto may_lead = [&](BrokerId id) {
      return id != out_.id && facts_.leadership.IsLive(id) &&
             metadata::ShouldLead(facts_.image, id);
    };
    if (std::ranges::none_of(others, may_lead)) {
      return away.empty()
                 ? "its other replicas are on brokers that are also drained or being decommissioned"
                 : fmt::format("broker {} is unreachable", Numbers(away));
    }
    return std::ranges::any_of(in_sync, may_lead) ? "" : "no other replica is in sync";
  }

  // Empty: it is on its way, or its turn comes.
  std::string WhyItStays(const metadata::GroupMembers& members,
                         const PartitionLeadership& now) const {
    if (metadata::IsLost(facts_.image, members)) return metadata::LostText();
    if (now.leader == kNoBroker) return "it has no leader";
    const auto places = metadata::BrokersOf(members.wish ? members.wish->voters : members.voters);
    const std::vector<BrokerId> away = Away(places);
    const bool moves = std::ranges::find(places, out_.id) == places.end();
    if (moves) return away.empty() ? "" : fmt::format("broker {} is unreachable", Numbers(away));
    std::vector<BrokerId> others;
    for (const BrokerId id : facts_.image.RegisteredBrokers()) {
      if (metadata::MayTakeOver(facts_.image, places, out_.id, id)) others.push_back(id);
    }
    if (others.empty()) return "no other broker can take the replica; add or undrain a broker";
    return Away(others).size() < others.size()
               ? ""
               : fmt::format("broker {}, which could take the replica, is unreachable",
                             Numbers(others));
  }

  const StateFacts& facts_;
  api::StateSummary& out_;
};

}  // namespace

std::vector<api::StateSummary> DescribeStates(const StateFacts& facts,
                                              const std::vector<BrokerId>& brokers) {
  std::vector<api::StateSummary> out;
  for (const BrokerId id : brokers) {
    const metadata::Broker* known = facts.image.FindBroker(id);
    if (!known) continue;
    api::StateSummary summary{.id = id, .state = std::string(NameOf(known->state))};
    Report report(facts, summary);
    if (known->state != BrokerState::kGone) {
      facts.image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
        if (topic->hidden && known->state != BrokerState::kLeaving) return;
        for (const auto& partition : topic->partitions) report.Look(*topic, *partition);
      });
      report.LookAtMetadata();
    }
    out.push_back(std::move(summary));
  }
  return out;
}

std::vector<BrokerId> SetAside(const metadata::Image& image) {
  std::vector<BrokerId> out;
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    if (broker.state != BrokerState::kServing) out.push_back(id);
  });
  return out;
}

}  // namespace kronika::broker
