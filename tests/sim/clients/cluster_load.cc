// Topics and who works on them; see cluster_load.h.
#include "tests/sim/clients/cluster_load.h"

#include <algorithm>
#include <utility>

#include "proto/kafka/create_topics.h"
#include "tests/sim/clients/transaction_load.h"

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

namespace {

constexpr Duration kAdminPause = milliseconds(100);
constexpr double kCrowdChance = 0.2;

}  // namespace

ClusterLoad::ClusterLoad(ClientWorld world)
    : world_(world), admin_(world_, "admin"), recycler_(world_, "d"), mover_(world_) {
  // Beside transactions the plain load is there to fill journals, so that replicas need installs.
  const auto partitions =
      static_cast<std::int32_t>(world_.transactions ? 1 : 1 + world_.rng.Below(3));
  topics_.push_back({.plan = {.name = "t", .partitions = world_.tiers ? 2 : partitions}});
  if (world_.rng.Chance(0.3)) topics_[0].plan.min_insync = world_.rng.Chance(0.5) ? "1" : "3";
  if (!world_.transactions)
    topics_.push_back({.plan = {.name = "s", .replicas = 1, .min_insync = "1"}});
  const std::pair<std::string, std::string> short_segments{"segment.ms", "300"};
  if (world_.trims)
    topics_.push_back({.plan = {.name = "x", .trimmed = true, .configs = {short_segments}}});
  if (world_.grows) topics_.push_back({.plan = {.name = "g", .grows = true}});
  if (world_.expires) {
    const bool by_size = world_.rng.Chance(0.5);
    topics_.push_back(
        {.plan = {.name = "r",
                  .expires = true,
                  .configs = {short_segments, by_size ? std::pair("retention.bytes", "20000")
                                                      : std::pair("retention.ms", "2000")}}});
    // An hour from being too old, whatever the clocks do.
    topics_.push_back(
        {.plan = {.name = "h", .configs = {short_segments, {"retention.ms", "3600000"}}}});
  }
  if (world_.keyed) keyed_ = std::make_unique<SimKeyed>(world_, "k");
  if (world_.transactions) transactions_ = std::make_unique<TransactionLoad>(world_);
}

ClusterLoad::~ClusterLoad() {
  Stop();
}

void ClusterLoad::CreateTopics() {
  for (std::size_t i = 0; i < topics_.size(); ++i) Create(i);
}

bool ClusterLoad::created() const {
  return std::ranges::none_of(topics_, [](const auto& topic) { return topic.id.IsZero(); });
}

void ClusterLoad::Create(std::size_t number) {
  const TopicPlan& plan = topics_[number].plan;
  kafka::CreateTopicsRequest::Topic topic{
      .name = plan.name, .num_partitions = plan.partitions, .replication_factor = plan.replicas};
  topic.configs.push_back({.name = "min.insync.replicas", .value = plan.min_insync});
  for (const auto& [name, value] : plan.configs)
    topic.configs.push_back({.name = name, .value = value});
  admin_.CreateTopic(std::move(topic), [this, number](bool exists) {
    world_.loop.RunAfter(kAdminPause,
                         [this, number, exists] { exists ? FindId(number) : Create(number); });
  });
}

void ClusterLoad::FindId(std::size_t number) {
  admin_.Refresh(topics_[number].plan.name, [this, number] {
    if (admin_.topic_error() == KafkaError::kNone && !admin_.topic_id().IsZero()) {
      topics_[number].id = admin_.topic_id();
      return;
    }
    world_.loop.RunAfter(kAdminPause, [this, number] { FindId(number); });
  });
}

void ClusterLoad::AddProducers(const SimTopic& topic, std::int32_t partition) {
  // A batch has up to three records.
  const std::size_t large = std::min<std::size_t>(12'000, world_.batch_bytes_max / 4);
  auto add = [&](bool idempotent) {
    ProducerPlan plan{
        .topic = topic.plan.name,
        .topic_id = topic.id,
        .partition = partition,
        .idempotent = idempotent,
        .promised = idempotent || topic.plan.replicas == 1,
        .value_bytes_max =
            world_.rng.Chance(world_.transactions || world_.tiers ? 0.6 : 0.3) ? large : 500u};
    producers_.push_back(
        std::make_unique<SimProducer>(world_, std::move(plan), producers_.size() + 1));
  };
  add(true);
  if (world_.transactions || world_.tiers) return;
  if (topic.plan.replicas > 1) add(true);
  add(false);
  if (partition != 0 || topic.plan.replicas == 1 || !world_.rng.Chance(kCrowdChance)) return;
  ProducerPlan crowd{.topic = topic.plan.name,
                     .topic_id = topic.id,
                     .partition = partition,
                     .idempotent = false,
                     .promised = false,
                     .value_bytes_max = 60,
                     .crowd = true};
  producers_.push_back(
      std::make_unique<SimProducer>(world_, std::move(crowd), producers_.size() + 1));
  world_.Count("crowds of producers");
}

void ClusterLoad::AddReaders(const SimTopic& topic, std::int32_t partition) {
  ReaderPlan plan{.topic = topic.plan.name,
                  .topic_id = topic.id,
                  .partition = partition,
                  .trimmed = topic.plan.loses_records()};
  readers_.push_back(std::make_unique<SimReader>(world_, plan, readers_.size() + 1));
  if (world_.tiers) return seekers_.push_back(std::make_unique<SimSeeker>(world_, plan));
  probers_.push_back(std::make_unique<SimProber>(world_, plan, probers_.size() + 1));
  if (topic.plan.replicas < world_.brokers || world_.transactions) return;
  plan.replica = world_.AnyBroker();
  readers_.push_back(std::make_unique<SimReader>(world_, plan, readers_.size() + 1));
}

void ClusterLoad::Use(const SimTopic& topic, std::int32_t partition) {
  const std::size_t producers = producers_.size(), readers = readers_.size();
  AddProducers(topic, partition);
  AddReaders(topic, partition);
  for (std::size_t i = producers; i < producers_.size(); ++i) producers_[i]->Start();
  for (std::size_t i = readers; i < readers_.size(); ++i) readers_[i]->Start();
  world_.tiers ? seekers_.back()->Start() : probers_.back()->Start();
}

void ClusterLoad::Grow(SimTopic& topic) {
  Use(topic, topic.plan.partitions++);
}

std::optional<LogId> ClusterLoad::trimmed() const {
  for (const auto& topic : topics_) {
    if (topic.plan.trimmed) return LogId{topic.id, 0};
  }
  return std::nullopt;
}

void ClusterLoad::Start() {
  for (auto& topic : topics_) {
    for (std::int32_t partition = 0; partition < topic.plan.partitions; ++partition)
      Use(topic, partition);
    if (topic.plan.expires) world_.oracle.MayTrim({topic.id, 0}, INT64_MAX);
    if (topic.plan.grows) {
      grower_ =
          std::make_unique<SimGrower>(world_, topic.plan.name, [this, &topic] { Grow(topic); });
      grower_->Start();
    }
  }
  if (const auto log = trimmed()) {
    trimmer_ = std::make_unique<SimTrimmer>(world_, "x", *log);
    trimmer_->Start();
  }
  if (recycles()) recycler_.Start();
  mover_.Start();
  if (transactions_) transactions_->Start();
  if (!transactions_ && !world_.tiers) {
    groups_ = std::make_unique<SimGroups>(world_, topics_[0].plan.name, topics_[0].plan.partitions);
    groups_->Start();
  }
  if (keyed_) keyed_->Start();
}

void ClusterLoad::Finish() {
  for (auto& producer : producers_) producer->Finish();
  for (auto& seeker : seekers_) seeker->Stop();
  recycler_.Finish();
  mover_.Rest();
  if (trimmer_) trimmer_->Stop();
  if (grower_) grower_->Stop();
  if (groups_) groups_->Finish();
  if (keyed_) keyed_->Finish();
  if (transactions_) transactions_->Finish();
}

void ClusterLoad::Stop() {
  admin_.Stop();
  recycler_.Stop();
  mover_.Stop();
  if (trimmer_) trimmer_->Stop();
  if (grower_) grower_->Stop();
  if (groups_) groups_->Stop();
  if (keyed_) keyed_->Stop();
  for (auto& producer : producers_) producer->GiveUp();
  for (auto& reader : readers_) reader->Stop();
  for (auto& prober : probers_) prober->Stop();
  for (auto& seeker : seekers_) seeker->Stop();
}

bool ClusterLoad::settled() const {
  return (!transactions_ || transactions_->settled()) && (!recycles() || recycler_.settled()) &&
         mover_.rests() && (!groups_ || groups_->settled()) && (!keyed_ || keyed_->settled()) &&
         std::ranges::all_of(producers_, [](const auto& producer) { return producer->settled(); });
}

std::vector<LogId> ClusterLoad::Logs() const {
  std::vector<LogId> out;
  for (const auto& topic : topics_) {
    for (std::int32_t partition = 0; partition < topic.plan.partitions; ++partition) {
      out.push_back({topic.id, partition});
    }
  }
  for (std::int32_t partition = 0; partition < recycler_.partitions(); ++partition) {
    if (!recycler_.topic_id().IsZero()) out.push_back({recycler_.topic_id(), partition});
  }
  return out;
}

bool ClusterLoad::ReadersAt(const LogId& log, std::int64_t end) const {
  const auto is_there = [&](const auto& reader) {
    const bool other =
        reader->plan().topic_id != log.topic || reader->plan().partition != log.partition;
    return other || reader->next() == end;
  };
  return std::ranges::all_of(readers_, is_there) &&
         std::ranges::all_of(recycler_.readers(), is_there);
}

std::string ClusterLoad::Describe() const {
  std::string out;
  for (const auto& producer : producers_) {
    if (!producer->settled()) out += "\n  " + producer->Describe();
  }
  for (const auto& reader : readers_) out += "\n  " + reader->Describe();
  if (groups_) out += groups_->Describe();
  if (keyed_) out += keyed_->Describe();
  if (transactions_) out += transactions_->Describe();
  return out + mover_.Describe() + recycler_.Describe();
}

}  // namespace kronika::sim
