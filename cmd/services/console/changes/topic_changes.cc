// The changes of topics, and the writing of a record; see changes.h.
#include "cmd/client/admin/topic_changes.h"

#include <fmt/format.h>

#include "base/text/base64.h"
#include "cmd/client/admin/configs.h"
#include "cmd/client/admin/trim.h"
#include "cmd/client/partitioner.h"
#include "cmd/client/producer.h"
#include "cmd/services/console/changes.h"
#include "proto/kafka/constants.h"

namespace kronika::web {
namespace {

Status RequireNotInternal(const std::string& topic) {
  if (!kafka::IsInternalTopic(topic)) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the console cannot change internal topics; use `kronika topic`", "topic " + topic);
}

Status RequireConfirmedTopic(const Form& form, Inquiry& inquiry) {
  KRONIKA_TRY(RequireConfirmed(form, form.topic));
  KRONIKA_TRY(RequireNotInternal(form.topic));
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  return inquiry.RequireId(form.topic, form.id);
}

Result<std::int32_t> PartitionFor(const Form& form, const wal::NewRecord& record,
                                  std::int64_t partitions) {
  if (form.partition >= partitions)
    return Fail(ErrorCode::kNotFound,
                fmt::format("the topic has partitions 0 to {}", partitions - 1));
  std::int64_t choice = form.partition.value_or(record.timestamp);
  if (!form.partition && record.key) {
    const auto partitioner = client::ParsePartitioner(form.partitioner);
    if (!partitioner)
      return Fail(ErrorCode::kInvalidArgument, "java, librdkafka or crc32c is expected",
                  "parameter 'partitioner'");
    choice = client::HashOfKey(*partitioner, *record.key).value_or(0);
  }
  return static_cast<std::int32_t>(choice % partitions);
}

Status ProduceOnce(const Form& form, const wal::NewRecord& record, Inquiry& inquiry, Json& out) {
  if (!record.value) KRONIKA_TRY(RequireConfirmed(form, form.topic));
  KRONIKA_TRY(RequireNotInternal(form.topic));
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  KRONIKA_ASSIGN(const auto partition,
                 PartitionFor(form, record, std::ssize(inquiry.info().topics.front().partitions)));
  client::Delivery delivery;
  // It is sent once, so it cannot be stored twice.
  client::Producer producer(inquiry.cluster(), form.topic,
                            {.idempotent = false,
                             .repeat = false,
                             .delivery_timeout = inquiry.cluster().options().request_timeout},
                            [&](const client::Delivery& told) { delivery = told; });
  KRONIKA_TRY(producer.Start(inquiry.CallDeadline()));
  producer.Send(partition, {&record, 1}, 0);
  KRONIKA_TRY(producer.Flush());
  if (delivery.error) return std::unexpected(*delivery.error);
  out.Set("partition", partition);
  out.Set("offset", delivery.base_offset);
  return {};
}

}  // namespace

Status CreateTopic(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireNotInternal(form.topic));
  client::NewTopic topic{
      .name = form.topic,
      .partitions = static_cast<std::int32_t>(form.partitions.value_or(-1)),
      .replication_factor = static_cast<std::int16_t>(form.replicas.value_or(-1))};
  for (const auto& [name, value] : form.pairs) topic.configs.emplace_back(name, value.value_or(""));
  return client::CreateTopic(inquiry.cluster(), topic);
}

Status AlterTopic(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmedTopic(form, inquiry));
  if (form.pairs.empty()) return Fail(ErrorCode::kInvalidArgument, "a config name is required");
  std::vector<client::ConfigEdit> edits;
  edits.reserve(form.pairs.size());
  for (const auto& [name, value] : form.pairs) edits.push_back({name, value});
  return client::AlterConfigs(inquiry.cluster(), client::ConfigOwner::Topic(form.topic), edits,
                              false);
}

Status AddPartitions(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmedTopic(form, inquiry));
  return client::AddPartitions(inquiry.cluster(), form.topic,
                               static_cast<std::int32_t>(form.partitions.value_or(0)), false);
}

Status DeleteTopic(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(RequireConfirmedTopic(question.form, inquiry));
  KRONIKA_ASSIGN(const auto kept,
                 client::RemoveTopic(inquiry.cluster(), inquiry.info().topics.front()));
  if (kept) out.Set("until_ms", kept->until_ms);
  return {};
}

Status UndeleteTopic(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_ASSIGN(const auto deleted, client::ListHiddenTopics(inquiry.cluster()));
  for (const auto& each : deleted) {
    if (each.id.ToString() == question.form.id)
      return client::UndeleteTopic(inquiry.cluster(), each, question.form.topic);
  }
  return Fail(
      ErrorCode::kNotFound,
      "this topic is not among the deleted ones: it was already restored or permanently deleted");
}

Status WriteRecord(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  wal::NewRecord record{.timestamp = client::WallMilliseconds()};
  if (!form.key.empty()) record.key = form.key;
  if (!form.tombstone) record.value = form.text;
  for (const auto& [name, value] : form.pairs) record.headers.emplace_back(name, value);
  return ProduceOnce(form, record, inquiry, out);
}

Status ResendRecord(const Question& question, Inquiry& inquiry, Json& out) {
  std::vector<Form::Pair> parts;
  for (const auto& [name, value] : question.form.pairs) {
    auto name_bytes = FromBase64(name);
    auto value_bytes = value ? FromBase64(*value) : std::nullopt;
    if (!name_bytes || (value && !value_bytes))
      return Fail(ErrorCode::kInvalidArgument, "names and values must be Base64");
    parts.push_back({std::move(*name_bytes), std::move(value_bytes)});
  }
  if (parts.size() < 2) return Fail(ErrorCode::kInvalidArgument, "a key and a value are required");
  wal::NewRecord record{
      .timestamp = client::WallMilliseconds(), .key = parts[0].value, .value = parts[1].value};
  for (const auto& [name, value] : std::span(parts).subspan(2))
    record.headers.emplace_back(name, value);
  return ProduceOnce(question.form, record, inquiry, out);
}

Status EmptyTopic(const Question& question, Inquiry& inquiry, Json&) {
  const std::string& topic = question.form.topic;
  KRONIKA_TRY(RequireConfirmedTopic(question.form, inquiry));
  // Fixed offsets, so that a retry deletes nothing that was produced meanwhile.
  KRONIKA_ASSIGN(const auto ends, client::ListOffsets(inquiry.cluster(), topic, client::kEndOfLog,
                                                      inquiry.CallDeadline()));
  const auto results =
      client::TrimPartitions(inquiry.cluster(), topic, ends, inquiry.CallDeadline());
  for (const auto& [partition, result] : results) {
    if (result.error.empty()) continue;
    const std::string& why = result.error;
    const bool everywhere =
        std::ranges::all_of(results, [&](const auto& each) { return each.second.error == why; });
    if (everywhere && result.denied) return Fail(ErrorCode::kDenied, why);
    if (everywhere && why == kafka::Text(kafka::KafkaError::kPolicyViolation))
      return Fail(ErrorCode::kInvalidArgument,
                  "a topic can be emptied only if its cleanup.policy includes delete");
    return Fail(ErrorCode::kUnavailable, why, fmt::format("partition {}", partition));
  }
  return {};
}

}  // namespace kronika::web
