// The views of brokers and health, and of configs; see views.h.
#include <fmt/format.h>

#include <tuple>

#include "client/admin/configs.h"
#include "client/admin/data_dirs.h"
#include "proto/kafka/describe_log_dirs.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

double FreeShare(const client::DataDir& dir) {
  return static_cast<double>(dir.usable_bytes) / static_cast<double>(dir.total_bytes);
}

void AddRoom(const client::DataDir& dir, Json& out) {
  out.Set("disk_bytes", dir.total_bytes);
  out.Set("usable_bytes", dir.usable_bytes);
}

// The broker's own figures are those of its fullest directory. A sum would count a file system once
// for each directory on it.
void AddDisk(std::int32_t broker, Inquiry& inquiry, Json& out) {
  kafka::DescribeLogDirsRequest request;
  request.topics.emplace();  // of no topic
  const auto answer = inquiry.Ask(broker, request);
  if (!answer) return;
  const client::DataDirs dirs = client::DataDirsOf(*answer).value_or(client::DataDirs{});
  const client::DataDir* fullest = nullptr;
  out.Objects("directories", dirs, [&](const client::DataDir& dir) {
    out.Set("path", dir.path);
    out.Set("state", dir.state());
    out.Set("cordoned", dir.is_cordoned);
    if (dir.total_bytes <= 0) return;
    AddRoom(dir, out);
    if (!fullest || FreeShare(dir) < FreeShare(*fullest)) fullest = &dir;
  });
  if (fullest) AddRoom(*fullest, out);
}

void AddBrokers(const LocalFacts& local, const broker::api::Brokers& all,
                const health::Health& health, Inquiry& inquiry, Json& out) {
  out.Objects("brokers", all.brokers, [&](const broker::api::BrokerEntry& broker) {
    const std::int32_t id = broker.id.value;
    out.Set("id", id);
    out.Set("address", broker.address);
    out.Set("rack", broker.rack);
    out.Set("state", broker.id == local.self && !local.ready ? "not ready" : broker.state);
    const bool alive =
        broker.id == local.self || (broker.alive && std::ranges::count(health.missing, id) == 0);
    out.Set("alive", alive);
    out.Set("votes", broker.votes);
    // A broker that is not ready may know only old metadata.
    if (local.ready) out.Set("replicas", broker.replicas);
    if (local.ready && alive) out.Set("leads", broker.leads);
    if (inquiry.cluster().brokers().contains(id)) AddDisk(id, inquiry, out);
  });
}

void AddTotals(const client::ClusterInfo& info, Json& out) {
  std::size_t partitions = 0;
  for (const auto& topic : info.topics) partitions += topic.partitions.size();
  out.Set("cluster", info.cluster_id);
  out.Set("controller", info.controller);
  out.Set("topics", info.topics.size());
  out.Set("partitions", partitions);
}

}  // namespace

Status ShowCluster(const Question& question, Inquiry& inquiry, Json& out) {
  const LocalFacts& local = question.local;
  // First, because brokers that hang use up the time. One that is not ready says so below.
  const auto brokers = question.admin.Call<broker::admin::route::kBrokers>();
  if (!brokers && local.ready) inquiry.Note(Sentence(brokers.error()));
  health::Health health;
  if (const Status described = inquiry.Describe(std::nullopt); described) {
    health = inquiry.Health();
    AddTotals(inquiry.info(), out);
  } else {
    health.reasons.push_back(Sentence(described.error()));
  }
  if (!local.ready) {
    health.reasons.push_back(
        fmt::format("broker {} is not ready: {}", local.self.value, local.reason));
  } else if (!local.reason.empty()) {
    inquiry.Note(local.reason);
  }
  if (!inquiry.visitor().sees_all_topics)
    inquiry.Note("Health and totals cover only the topics that you may describe.");
  out.Set("self", local.self.value);
  out.Set("version", local.version);
  out.Set("reasons", health.reasons);
  out.Set("warnings", health.warnings);
  std::vector<std::string> catching_up;
  for (const auto& each : health.catching_up) catching_up.push_back(health::DescribeCatchUp(each));
  out.Set("catching_up", catching_up);
  AddBrokers(local, brokers.value_or(broker::api::Brokers{}), health, inquiry, out);
  std::ranges::sort(health.partitions, {}, [](const health::PartitionProblem& each) {
    return std::tie(each.writable, each.topic, each.partition);
  });
  out.Objects("problems", out.Page(health.partitions, question.form.page), [&](const auto& each) {
    out.Set("topic", each.topic);
    out.Set("partition", each.partition);
    out.Set("writable", each.writable);
    out.Set("problem", each.text);
  });
  return {};
}

Status ShowConfigs(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(inquiry.DescribeBrokers());
  const bool of_group = form.topic.empty() && !form.group.empty();
  // The right to describe a topic's configs does not include the topic itself.
  if (!form.broker && !of_group && inquiry.DescribeTopic(form.topic)) {
    out.Set("id", inquiry.IdOf(form.topic));
    out.Set("internal", inquiry.info().topics.front().internal);
  }
  const auto owner = form.broker
                         ? client::ConfigOwner::Broker(static_cast<std::int32_t>(*form.broker))
                     : of_group ? client::ConfigOwner::Group(form.group)
                                : client::ConfigOwner::Topic(form.topic);
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(inquiry.cluster(), owner));
  out.Objects("configs", configs, [&](const client::ConfigInfo& each) {
    out.Set("name", each.name);
    out.Set("value", each.value);
    out.Set("source", each.source);
    if (each.synonyms.size() > 1) out.Set("inherited", each.synonyms[1].value);
    out.Set("read_only", each.read_only);
    out.Set("documentation", each.documentation);
  });
  return {};
}

}  // namespace kronika::web
