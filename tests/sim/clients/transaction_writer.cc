// Chooses what each transaction does; see transaction_writer.h.
#include "tests/sim/clients/transaction_writer.h"

#include <fmt/format.h>

#include "proto/kafka/offset_commit.h"

namespace kronika::sim {

TransactionWriter::TransactionWriter(ClientWorld& world, TransactionOracle& oracle, WriterPlan plan)
    : world_(world), oracle_(oracle), plan_(std::move(plan)), caller_(world, plan_.producer.name) {}

void TransactionWriter::Start() {
  plan_.producer.timeout_ms = static_cast<std::int32_t>(600 + world_.rng.Below(3000));
  lives_.emplace_back(world_, oracle_, plan_.producer);
  Next();
}

void TransactionWriter::Next() {
  if (producer().ready()) return Fill();
  producer().Init([this](bool ok) {
    // A zombie lets its successor work for a while.
    world_.After(0, ok ? 5 : plan_.shares_id ? 3000 : 200, [this] { Next(); });
  });
}

void TransactionWriter::Fill() {
  producer().Begin();
  const std::uint64_t batches = 1 + world_.rng.Below(4);
  const bool with_offset = world_.rng.Chance(0.5);
  const bool hasty = world_.rng.Chance(0.1);
  struct Progress {
    std::uint64_t left = 0;
    bool failed = false;
  };
  const auto progress = std::make_shared<Progress>(Progress{batches + (with_offset ? 1 : 0)});
  const auto answered = [this, progress, hasty](bool ok) {
    if (!ok) progress->failed = true;
    if (--progress->left > 0 || hasty) return;
    if (progress->failed) return End(false);
    // The order of two commits is known only if no other one can come between them.
    const bool in_order = !plan_.shares_id && !producer().in_doubt();
    in_order&& world_.rng.Chance(0.2) ? CommitPlainOffset() : Decide();
  };
  for (std::uint64_t i = 0; i < batches; ++i)
    producer().Write(*plan_.logs[world_.rng.Below(plan_.logs.size())], answered);
  if (with_offset) producer().SendOffset(*plan_.offsets, answered);
  if (hasty) world_.After(0, 10, [this] { End(false); });
}

// This commit lies behind the transaction's in the log, and so wins over it.
void TransactionWriter::CommitPlainOffset() {
  OffsetHistory& history = *plan_.offsets;
  kafka::OffsetCommitRequest request;
  request.group_id = history.group;
  request.topics.push_back(
      {.name = kMainTopic, .partitions = {{.committed_offset = std::ssize(history.commits)}}});
  history.commits.push_back({.may_come_late = true});
  caller_.Send<kafka::OffsetCommitRequest>(
      {{Target::kGroup, history.group}, request, world_.Version(2, 9)},
      [this, &history](Outcome outcome, const auto&) {
        if (outcome.ok()) history.commits.back() = {.counts = true};
        Decide();
      });
}

void TransactionWriter::Decide() {
  if (world_.rng.Chance(0.4)) producer().RepeatOldRequest();
  if (committed_last_ || world_.rng.Chance(0.03)) return Die();
  world_.After(0, world_.rng.Chance(0.2) ? 900 : 20, [this] { End(world_.rng.Chance(0.75)); });
}

void TransactionWriter::End(bool commit) {
  producer().End(commit, [this, commit](bool ok) {
    if (finishing_ && commit && ok) committed_last_ = true;
    settled_ = committed_last_ && world_.rng.Chance(0.5);
    if (!settled_) world_.After(0, world_.rng.Chance(0.5) ? 600 : 0, [this] { Next(); });
  });
}

// The next life fences the open transaction, or has another id and leaves it to its timeout.
void TransactionWriter::Die() {
  world_.Count("transactions abandoned");
  settled_ = committed_last_;
  if (settled_) return;
  if (!plan_.shares_id) {
    if (world_.rng.Chance(0.5))
      plan_.producer.id = fmt::format("{}-{}", plan_.producer.name, lives_.size());
    if (world_.rng.Chance(0.3)) plan_.producer.second_version = !plan_.producer.second_version;
  }
  world_.After(0, 1000, [this] { Start(); });
}

std::string TransactionWriter::Describe() const {
  if (settled_) return "";
  return fmt::format("\n  {} cannot commit; last failure: {}", plan_.producer.name,
                     lives_.back().last_failure());
}

}  // namespace kronika::sim
