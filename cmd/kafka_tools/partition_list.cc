// See partition_list.h.
#include "cmd/kafka_tools/partition_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

namespace kronika::cmd {
namespace {

using Json = nlohmann::json;

bool IsText(const Json& json) {
  return json.is_string();
}
bool IsInt32(const Json& json) {
  return json.is_number_integer() && json.get<double>() >= INT32_MIN &&
         json.get<double>() <= INT32_MAX;
}
bool IsInt64(const Json& json) {
  return json.is_number_unsigned() ? json.get<std::uint64_t>() <= INT64_MAX
                                   : json.is_number_integer();
}
bool Has(const Json& json, const char* key, bool (*fits)(const Json&)) {
  return json.contains(key) && fits(json[key]);
}
bool HasList(const Json& json, const char* key, bool (*fits)(const Json&)) {
  return json.contains(key) && json[key].is_array() &&
         std::all_of(json[key].begin(), json[key].end(), fits);
}

// The array `key` of the file's object.
Result<Json> ReadArray(const std::string& path, const std::string& key) {
  const auto refuse = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), path);
  };
  std::ifstream file(path);
  if (!file) return refuse(path + " cannot be read");
  std::stringstream text;
  text << file.rdbuf();
  const auto json = nlohmann::json::parse(text.str(), nullptr, false);
  if (json.is_discarded()) return refuse("The input string is not a valid JSON");
  if (!json.is_object() || !json.contains(key) || !json[key].is_array())
    return refuse("Missing " + key + " field");
  if (json.contains("version") && json["version"] != 1)
    return refuse("Not supported version field value " + json["version"].dump());
  return Result<Json>(std::in_place, json[key]);
}

}  // namespace

Result<std::vector<ListedPartition>> ReadPartitionList(const std::string& path, bool with_offsets) {
  const auto refuse = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), path);
  };
  const auto listed = ReadArray(path, "partitions");
  if (!listed) return std::unexpected(listed.error());
  std::vector<ListedPartition> out;
  std::set<std::pair<std::string, std::int32_t>> seen;
  for (const auto& each : *listed) {
    const bool whole = Has(each, "topic", IsText) && Has(each, "partition", IsInt32) &&
                       (!with_offsets || each.contains("offset"));
    if (!whole) return refuse(each.dump() + " lacks a topic, a partition or an offset");
    if (with_offsets && !IsInt64(each["offset"]))
      return refuse(each.dump() + ": the offset has to be a number below 2^63, without quotes");
    auto& added =
        out.emplace_back(each["topic"].get<std::string>(), each["partition"].get<std::int32_t>());
    if (with_offsets) added.offset = each["offset"].get<std::int64_t>();
    if (!seen.emplace(added.topic, added.partition).second) {
      const std::string name = fmt::format("{}-{}", added.topic, added.partition);
      return refuse(with_offsets
                        ? "Offset json file contains duplicate topic partitions: " + name
                        : "Replica election data contains duplicate partitions: [" + name + "]");
    }
  }
  return out;
}

Result<std::vector<PlannedReplicas>> ReadReplicaPlan(const std::string& path) {
  const auto listed = ReadArray(path, "partitions");
  if (!listed) return std::unexpected(listed.error());
  std::vector<PlannedReplicas> out;
  for (const auto& each : *listed) {
    if (!Has(each, "topic", IsText) || !Has(each, "partition", IsInt32) ||
        !HasList(each, "replicas", IsInt32))
      return Fail(ErrorCode::kInvalidArgument,
                  each.dump() + " lacks a topic, a partition or a list of replicas", path);
    auto& added = out.emplace_back();
    each["topic"].get_to(added.topic);
    each["partition"].get_to(added.partition);
    each["replicas"].get_to(added.replicas);
    added.log_dirs.assign(added.replicas.size(), std::string(kAnyLogDir));
    if (!each.contains("log_dirs")) continue;
    if (!HasList(each, "log_dirs", IsText) || each["log_dirs"].size() != added.replicas.size())
      return Fail(ErrorCode::kInvalidArgument, each.dump() + " needs one log dir for each replica",
                  path);
    each["log_dirs"].get_to(added.log_dirs);
  }
  return out;
}

Result<std::vector<std::string>> ReadTopicList(const std::string& path) {
  const auto listed = ReadArray(path, "topics");
  if (!listed) return std::unexpected(listed.error());
  std::vector<std::string> out;
  for (const auto& each : *listed) {
    if (!Has(each, "topic", IsText))
      return Fail(ErrorCode::kInvalidArgument, each.dump() + " lacks a topic", path);
    out.push_back(each["topic"].get<std::string>());
  }
  return out;
}

}  // namespace kronika::cmd
