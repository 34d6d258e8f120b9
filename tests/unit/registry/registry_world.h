// The registry's pure parts around a topic in memory: what a request writes is applied at once.
#pragma once

#include <gtest/gtest.h>

#include <map>

#include "metadata/configs/schemas_topic.h"
#include "metadata/image/image.h"
#include "metadata/image/records.h"
#include "schema/json_writer.h"
#include "services/registry/api/api.h"

namespace kronika::registry {

// An Avro record with these fields, which are JSON.
inline std::string AvroRecord(std::string_view fields, std::string_view name = "R") {
  return R"({"type":"record","name":")" + std::string(name) + R"(","fields":[)" +
         std::string(fields) + "]}";
}

// A request's body. `more` are further members.
inline std::string BodyOf(std::string_view text, std::string_view more = {}) {
  return R"({"schema":)" + schema::QuoteJson(text) + (more.empty() ? "" : ",") + std::string(more) +
         "}";
}

inline std::string SchemaKey(std::string_view subject, int version) {
  return R"({"keytype":"SCHEMA","subject":")" + std::string(subject) + R"(","version":)" +
         std::to_string(version) + R"(,"magic":1})";
}

class RegistryWorld : public testing::Test {
 protected:
  RegistryWorld() {
    image.format_version = metadata::kFormatVersion;
    topic.name = metadata::kSchemasTopic;
    topic.id.bytes[0] = 1;
    topic.configs = {{std::string(metadata::kSchemaRegistryConfig), "true"}};
    topic.partitions.resize(1);
    PublishTopic();
  }

  void PublishTopic() {
    image.topics.Set(topic.id, std::make_shared<const metadata::Topic>(topic));
    image.topic_names.Set(topic.name, topic.id);
  }

  void Append(const Record& record) {
    state.Apply(record.key, record.value, {.offset = std::ssize(log)});
    log.push_back(record);
  }

  // Keeps each key's last record unless it is a tombstone, and reads the topic again.
  void Compact() {
    std::map<std::string, std::size_t> last;
    const std::vector<Record> before = std::exchange(log, {});
    for (std::size_t i = 0; i < before.size(); ++i) last[before[i].key] = i;
    state = State();
    for (std::size_t i = 0; i < before.size(); ++i) {
      if (last[before[i].key] == i && before[i].value) Append(before[i]);
    }
  }

  // The response's body, or the error code as text.
  std::string Ask(std::string_view method, std::string_view target, std::string body = {}) {
    auto request = RouteRequest(method, target);
    if (request) {
      request->body = std::move(body);
      request->caller = caller;
    }
    outcome = request ? Execute(*request, {.state = state,
                                           .parsed = parsed,
                                           .image = image,
                                           .schema_bytes_max = schema_bytes_max})
                      : Outcome{.reply = ErrorReply(request.error())};
    for (const Record& record : outcome.records) Append(record);
    return outcome.reply.status == 200 ? outcome.reply.body : Member("error_code");
  }
  std::string Get(std::string_view target) { return Ask("GET", target); }
  // Of the last response: a string's text, or any other value as JSON.
  std::string Member(std::string_view name) const {
    const Json member =
        schema::ParseJson(outcome.reply.body, {.bytes_max = SIZE_MAX}).value()[name];
    return member.is_string() ? std::string(member.text()) : CompactJson(member);
  }
  // The id, or the error code.
  int Register(const std::string& subject, std::string_view text, std::string_view more = {}) {
    const std::string code = Ask("POST", "/subjects/" + subject + "/versions", BodyOf(text, more));
    return std::stoi(outcome.reply.status == 200 ? Member("id") : code);
  }
  void Set(std::string_view target, std::string body) {
    Ask("PUT", target, std::move(body));
    ASSERT_EQ(outcome.reply.status, 200) << outcome.reply.body;
  }
  void DeleteForGood(const std::string& subject) {
    Ask("DELETE", "/subjects/" + subject);
    Ask("DELETE", "/subjects/" + subject + "?permanent=true");
    ASSERT_EQ(outcome.reply.status, 200) << outcome.reply.body;
  }

  metadata::Image image;
  metadata::Topic topic;
  metadata::Caller caller;
  State state;
  ParsedSchemas parsed;
  std::vector<Record> log;
  std::size_t schema_bytes_max = SIZE_MAX;
  Outcome outcome;
};

}  // namespace kronika::registry
