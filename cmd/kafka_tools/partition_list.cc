// See partition_list.h.
#include "cmd/kafka_tools/partition_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <new>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "base/disk/read_file.h"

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

constexpr ReadLimits kJsonLimits{.bytes_max = std::size_t{64} << 20};
constexpr std::size_t kJsonDepthMax = 1'000;  // as in Kafka's JSON library
constexpr std::size_t kJsonValuesMax = 4'000'000;
constexpr std::size_t kQuotedBytesMax = 200;

// Finds the first fault of a text without building its tree, which takes 100 bytes a value and is
// copied and printed by recursion.
class JsonCheck : public nlohmann::json_sax<Json> {
 public:
  const std::string& fault() const { return fault_; }

  bool null() override { return Count(); }
  bool boolean(bool /*value*/) override { return Count(); }
  bool number_integer(number_integer_t /*value*/) override { return Count(); }
  bool number_unsigned(number_unsigned_t /*value*/) override { return Count(); }
  bool number_float(number_float_t /*value*/, const string_t& /*text*/) override { return Count(); }
  bool string(string_t& /*value*/) override { return Count(); }
  bool binary(binary_t& /*value*/) override { return Count(); }
  bool key(string_t& /*name*/) override { return true; }
  bool start_object(std::size_t /*size*/) override { return Enter(); }
  bool end_object() override { return Leave(); }
  bool start_array(std::size_t /*size*/) override { return Enter(); }
  bool end_array() override { return Leave(); }
  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const Json::exception& error) override {
    // "[NAME] parse error at PLACE: CAUSE", or "[NAME] CAUSE".
    std::string_view cause = error.what();
    cause.remove_prefix(cause.find(cause.contains("] parse error") ? ": " : "] ") + 2);
    fault_ = cause.substr(0, kQuotedBytesMax);
    return false;
  }

 private:
  bool Count() {
    if (++values_ > kJsonValuesMax)
      fault_ = fmt::format("more than {} values, which is the limit", kJsonValuesMax);
    return fault_.empty();
  }
  bool Enter() {
    if (++depth_ > kJsonDepthMax)
      fault_ = fmt::format("nested deeper than {} levels, which is the limit", kJsonDepthMax);
    return Count();
  }
  bool Leave() {
    --depth_;
    return true;
  }

  std::string fault_;
  std::size_t depth_ = 0;
  std::size_t values_ = 0;
};

// "line 2, column 7": where the last byte of `read` stands.
std::string PositionOfLast(std::string_view read) {
  if (!read.empty()) read.remove_suffix(1);
  return fmt::format("line {}, column {}", std::ranges::count(read, '\n') + 1,
                     read.size() - (read.rfind('\n') + 1) + 1);
}

// The first line of an error is the one that Kafka's tools print.
Result<Json> ReadJsonFile(const std::string& path) {
  const auto refuse = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), path);
  };
  auto text = ReadTextFile(path, kJsonLimits);
  if (!text) return refuse(path + ": " + text.error().text);
  try {
    std::istringstream in(std::move(*text));
    if (JsonCheck check; !Json::sax_parse(in, &check)) {
      in.clear();
      const std::string_view read = in.view().substr(0, static_cast<std::size_t>(in.tellg()));
      return refuse(fmt::format("The input string is not a valid JSON\n{}, {}: {}", path,
                                PositionOfLast(read), check.fault()));
    }
    in.clear();
    in.seekg(0);
    return Result<Json>(std::in_place, Json::parse(in, nullptr, false));
  } catch (const std::bad_alloc&) {
    return refuse(path + ": the file does not fit into the memory of this process");
  }
}

// `index` counts from 0.
std::unexpected<Error> WrongEntry(const std::string& path, std::size_t index, const Json& entry,
                                  std::string_view why) {
  std::string quoted = entry.dump();
  if (quoted.size() > kQuotedBytesMax) quoted.replace(kQuotedBytesMax, std::string::npos, "...");
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{}, entry {}: {} {}", path, index + 1, quoted, why), path);
}

// The array `key` of the file's object.
Result<Json> ReadArray(const std::string& path, const std::string& key) {
  const auto refuse = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), path);
  };
  auto read = ReadJsonFile(path);
  if (!read) return read;
  Json& json = *read;
  if (!json.is_object() || !json.contains(key) || !json[key].is_array())
    return refuse("Missing " + key + " field");
  if (json.contains("version") && json["version"] != 1)
    return refuse("Not supported version field value " +
                  json["version"].dump().substr(0, kQuotedBytesMax));
  return Result<Json>(std::in_place, std::move(json[key]));
}

}  // namespace

Result<std::vector<ListedPartition>> ReadPartitionList(const std::string& path, bool with_offsets) {
  const auto refuse = [&](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), path);
  };
  KRONIKA_ASSIGN(const auto listed, ReadArray(path, "partitions"));
  std::vector<ListedPartition> out;
  std::set<std::pair<std::string, std::int32_t>> seen;
  for (const auto& each : listed) {
    const bool whole = Has(each, "topic", IsText) && Has(each, "partition", IsInt32) &&
                       (!with_offsets || each.contains("offset"));
    if (!whole)
      return WrongEntry(
          path, out.size(), each,
          "lacks a topic, a partition or an offset; numbers must be integers, without quotes");
    if (with_offsets && !IsInt64(each["offset"]))
      return WrongEntry(path, out.size(), each,
                        "needs an offset that is a number below 2^63, without quotes");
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
  KRONIKA_ASSIGN(const auto listed, ReadArray(path, "partitions"));
  std::vector<PlannedReplicas> out;
  for (const auto& each : listed) {
    if (!Has(each, "topic", IsText) || !Has(each, "partition", IsInt32) ||
        !HasList(each, "replicas", IsInt32))
      return WrongEntry(path, out.size(), each,
                        "lacks a topic, a partition or a list of replicas; numbers must be "
                        "integers, without quotes");
    auto& added = out.emplace_back();
    each["topic"].get_to(added.topic);
    each["partition"].get_to(added.partition);
    each["replicas"].get_to(added.replicas);
    added.log_dirs.assign(added.replicas.size(), std::string(kAnyLogDir));
    if (!each.contains("log_dirs")) continue;
    if (!HasList(each, "log_dirs", IsText) || each["log_dirs"].size() != added.replicas.size())
      return WrongEntry(path, out.size() - 1, each, "needs one log dir for each replica");
    each["log_dirs"].get_to(added.log_dirs);
  }
  return out;
}

Result<std::vector<std::string>> ReadTopicList(const std::string& path) {
  KRONIKA_ASSIGN(const auto listed, ReadArray(path, "topics"));
  std::vector<std::string> out;
  for (const auto& each : listed) {
    if (!Has(each, "topic", IsText)) return WrongEntry(path, out.size(), each, "lacks a topic");
    out.push_back(each["topic"].get<std::string>());
  }
  return out;
}

}  // namespace kronika::cmd
