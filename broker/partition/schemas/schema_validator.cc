// See schema_validator.h.
#include "broker/partition/schemas/schema_validator.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/precise_clock.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kValidationJobsMax = 8;
constexpr std::size_t kValidationJobBytes = 256 << 10;
// About what a waiting batch keeps in memory beside its bytes.
constexpr std::size_t kItemOverheadBytes = 1024;
constexpr Duration kValidationWaitMin = std::chrono::seconds(1);
// While the registry is known to fail, since other producers of the partition wait too.
constexpr Duration kFailingConfirmTimeMax = std::chrono::milliseconds(250);
constexpr Duration kCountedWaitMax = std::chrono::seconds(30);
constexpr Duration kInvalidLogInterval = std::chrono::minutes(1);
constexpr std::string_view kValidatorOverloaded = "too many batches are waiting for validation";

SchemaRefusal CannotValidate(std::string_view why) {
  return {.error = KafkaError::kNotEnoughReplicas,
          .text = fmt::format("the leader cannot validate the records' schemas now: {}", why)};
}

bool AwaitsVerdict(const BatchToValidate& batch) {
  return batch.validation && batch.validation->rejects && !batch.all_ids_known;
}

}  // namespace

struct SchemaValidator::Item {
  BatchToValidate batch;
  std::size_t bytes = 0;
  Instant deadline;
  std::uint64_t requested_before = 0;  // the last confirmation that began before the batch came
  Done done = nullptr;                 // null: the batch is only counted
  std::optional<SchemaRefusal> refusal = std::nullopt;
  bool finished = false;
  bool is_table_confirmed = false;
  // A job reads the batch and the table, and writes the last two.
  std::shared_ptr<const SchemaTable> table = nullptr;
  SchemaVerdict verdict = {};
  Duration work = {};
};

SchemaValidator::SchemaValidator(Environment environment)
    : environment_(std::move(environment)), scope_(environment_.loop) {}

SchemaSource* SchemaValidator::source() const {
  return environment_.source ? environment_.source() : nullptr;
}

std::shared_ptr<const SchemaTable> SchemaValidator::table() const {
  const SchemaSource* registry = source();
  return registry != nullptr ? registry->table() : nullptr;
}

SchemaCounters::OfTopic& SchemaValidator::CountersOf(const BatchToValidate& batch) {
  auto& topics = counters_.topics;
  const std::string& name = batch.validation->topic;
  if (const auto found = topics.find(name); found != topics.end()) return found->second;
  return topics[topics.size() < SchemaCounters::kTopicsMax ? name : std::string()];
}

bool SchemaValidator::Admit(const BatchToValidate& batch) {
  if (AwaitsVerdict(batch)) return false;
  const auto records = static_cast<std::uint64_t>(batch.header.record_count);
  if (batch.all_ids_known) {
    CountersOf(batch).valid += records;
  } else if (batch.validation && counted_bytes_.IsReached({.bytes = kCountedBytesMax})) {
    CountersOf(batch).unchecked += records;
  } else if (batch.validation) {
    // The leader stamps the batch's header meanwhile; a job reads only the records behind it.
    ItemPtr item = MakeItem(batch);
    item->deadline = scope_.Now() + kCountedWaitMax;
    counted_bytes_.Take({.bytes = item->bytes});
    Enqueue(std::move(item));
  }
  return !HoldsBatchesOf(batch.partition);
}

void SchemaValidator::Hold(BatchToValidate batch, Done done) {
  const bool awaits_verdict = AwaitsVerdict(batch);
  if (held_bytes_.IsReached({.bytes = kHeldBytesMax})) {
    if (awaits_verdict)
      CountersOf(batch).unchecked += static_cast<std::uint64_t>(batch.header.record_count);
    return done(CannotValidate(kValidatorOverloaded));
  }
  const ItemPtr item = MakeItem(std::move(batch));
  held_bytes_.Take({.bytes = item->bytes});
  item->done = std::move(done);
  held_[item->batch.partition].push_back(item);
  if (awaits_verdict) return Enqueue(item);
  Finish(*item);
}

SchemaValidator::ItemPtr SchemaValidator::MakeItem(BatchToValidate batch) {
  const std::size_t bytes = batch.bytes.size() + kItemOverheadBytes;
  counters_.waiting_bytes += bytes;
  const Instant deadline = scope_.Now() + std::max(batch.timeout, kValidationWaitMin);
  return std::make_shared<Item>(Item{.batch = std::move(batch),
                                     .bytes = bytes,
                                     .deadline = deadline,
                                     .requested_before = last_requested_});
}

// The small batches of one turn share a job.
void SchemaValidator::Enqueue(ItemPtr item) {
  queued_.push_back(std::move(item));
  if (std::exchange(start_posted_, true)) return;
  scope_.Post([this] {
    start_posted_ = false;
    StartJobs();
  });
}

void SchemaValidator::StartJobs() {
  // The loop's background threads also do its file operations.
  const std::size_t jobs_max = environment_.workers != nullptr ? kValidationJobsMax : 1;
  while (running_ < jobs_max && !queued_.empty()) {
    const auto job = std::make_shared<std::vector<ItemPtr>>();
    for (std::size_t bytes = 0; bytes < kValidationJobBytes && !queued_.empty();) {
      ItemPtr item = std::move(queued_.front());
      queued_.pop_front();
      if (scope_.Now() >= item->deadline) {
        FinishUnchecked(*item, kValidatorOverloaded);
        continue;
      }
      item->table = table();
      item->is_table_confirmed = item->table && last_confirmed_ > item->requested_before;
      bytes += item->bytes;
      job->push_back(std::move(item));
    }
    if (job->empty()) return;
    ++running_;
    auto check = [&items = *job] {
      for (const ItemPtr& item : items) {
        const Instant start = PreciseNow();
        const BatchToValidate& batch = item->batch;
        item->verdict =
            CheckSchemas(batch.bytes.bytes(), batch.header, *batch.validation, item->table.get());
        item->work = PreciseNow() - start;
      }
    };
    auto checked = scope_.Guard([this, job] {
      --running_;
      for (const ItemPtr& item : *job) OnChecked(item);
      RequestConfirmation();
      StartJobs();
    });
    if (environment_.workers != nullptr) {
      environment_.workers->Run(check, std::move(checked));
    } else {
      environment_.loop.Background(check, std::move(checked));
    }
  }
}

void SchemaValidator::OnChecked(const ItemPtr& item) {
  counters_.work += item->work;
  if (item->batch.charge_work) item->batch.charge_work(item->work);
  if (item->verdict.timed_out)
    return FinishUnchecked(*item,
                           "the batch takes too long; send smaller ones, or simplify the schema");
  if (!item->verdict.has_unknown_schema() || item->is_table_confirmed) return FinishChecked(*item);
  unconfirmed_.push_back(item);
}

void SchemaValidator::RequestConfirmation() {
  if (confirming_ || unconfirmed_.empty()) return;
  confirming_ = true;
  const std::uint64_t number = ++last_requested_;
  SchemaSource* registry = source();
  if (registry == nullptr) {
    return OnConfirmation(
        number, Fail(ErrorCode::kUnavailable,
                     "the schema registry is not enabled in the broker's node configuration file"));
  }
  const Duration limit = counters_.problem.empty() ? kConfirmTimeMax : kFailingConfirmTimeMax;
  confirm_timer_ = scope_.RunAfter(limit, [this, number] {
    confirm_timer_ = {};
    OnConfirmation(number, Fail(ErrorCode::kTimedOut,
                                "the schema registry could not read _schemas in time; check that "
                                "this topic has a leader"));
  });
  registry->Confirm(scope_.Guard([this, number](const Status& confirmed) {
    if (confirmed) counters_.problem.clear();  // also if it comes too late
    OnConfirmation(number, confirmed);
  }));
}

void SchemaValidator::OnConfirmation(std::uint64_t number, const Status& confirmed) {
  if (!confirming_ || number != last_requested_) return;
  confirming_ = false;
  scope_.Cancel(std::exchange(confirm_timer_, {}));
  const auto current = table();
  const bool succeeded = confirmed && current;
  if (succeeded) {
    last_confirmed_ = number;
    counters_.problem.clear();
  } else {
    counters_.problem =
        confirmed ? "the schema registry is still starting" : confirmed.error().text;
    counters_.problem_at = scope_.Now();
  }
  for (ItemPtr& item : std::exchange(unconfirmed_, {})) {
    if (!succeeded) {
      FinishUnchecked(*item, counters_.problem);
    } else if (item->table != current) {
      Enqueue(std::move(item));
    } else if (number > item->requested_before) {
      FinishChecked(*item);
    } else {
      unconfirmed_.push_back(std::move(item));
    }
  }
  RequestConfirmation();
}

void SchemaValidator::FinishChecked(Item& item) {
  SchemaCounters::OfTopic& counts = CountersOf(item.batch);
  std::int32_t invalid = 0;
  for (std::size_t fault = 0; fault < counts.invalid.size(); ++fault) {
    counts.invalid.at(fault) += static_cast<std::uint64_t>(item.verdict.invalid.at(fault));
    invalid += item.verdict.invalid.at(fault);
  }
  counts.valid += static_cast<std::uint64_t>(item.batch.header.record_count - invalid);
  if (invalid == 0) return Finish(item);
  const auto summary = [&first = item.verdict.records.front()] {
    return fmt::format("record {} of the batch failed schema validation: {}", first.index,
                       first.text);
  };
  if (!counts.logged_at || scope_.Now() - *counts.logged_at >= kInvalidLogInterval) {
    counts.logged_at = scope_.Now();
    environment_.log.Info("topic {}: {} a batch in which {}", item.batch.validation->topic,
                          item.done ? "rejected" : "accepted", summary());
  }
  if (const SchemaSource* registry = source(); registry == nullptr || registry->enforces_acls()) {
    for (InvalidRecord& record : item.verdict.records) {
      if (!record.discreet_text.empty()) record.text = record.discreet_text;
    }
  }
  item.refusal = SchemaRefusal{.error = KafkaError::kInvalidRecord,
                               .text = summary(),
                               .records = std::move(item.verdict.records)};
  Finish(item);
}

void SchemaValidator::FinishUnchecked(Item& item, std::string_view why) {
  CountersOf(item.batch).unchecked += static_cast<std::uint64_t>(item.batch.header.record_count);
  item.refusal = CannotValidate(why);
  Finish(item);
}

void SchemaValidator::Finish(Item& item) {
  item.finished = true;
  if (item.done) return DeliverInOrder(item.batch.partition);
  counted_bytes_.Release({.bytes = item.bytes});
  counters_.waiting_bytes -= item.bytes;
}

// An item leaves after its `done` has run, so that a batch which comes meanwhile stays behind it.
void SchemaValidator::DeliverInOrder(GroupId partition) {
  std::deque<ItemPtr>& held = held_.at(partition);
  if (!held.front()->done) return;  // an outer call is delivering
  while (!held.empty() && held.front()->finished) {
    const ItemPtr item = held.front();
    Done done = std::exchange(item->done, nullptr);
    if (item->refusal && item->refusal->error != KafkaError::kInvalidRecord &&
        item->batch.connection) {
      for (const ItemPtr& later : held) {
        if (later->batch.connection == item->batch.connection && !later->refusal)
          later->refusal = item->refusal;
      }
    }
    done(std::move(item->refusal));
    counters_.waiting_bytes -= item->bytes;
    held_bytes_.Release({.bytes = item->bytes});
    held.pop_front();
  }
  if (held.empty()) held_.erase(partition);
}

}  // namespace kronika::broker
