// See record_decoder.h.
#include "cmd/services/console/record_decoder.h"

#include <fmt/format.h>

#include <set>

#include "cmd/client/registry/schema_cache.h"

namespace kronika::web {
namespace {

constexpr client::Milliseconds kDecodingTimeMax{2000};
// Binary data without a schema may look as if each record had another id.
constexpr std::size_t kUnknownIdsMax = 10;

class RecordDecoder {
 public:
  RecordDecoder(std::size_t json_bytes_max, Inquiry& inquiry)
      : json_bytes_max_(json_bytes_max), inquiry_(inquiry) {}

  void Decode(SchemaData& data, std::string_view subject) {
    const auto json = ToJson(data, subject);
    if (!json) {
      data.problem = Sentence(json.error());
      return;
    }
    data.json = Cut(AsBytes(*json), json_bytes_max_).bytes;
    data.json_is_cut = data.json.size() < json->size();
  }

 private:
  Result<std::string> ToJson(SchemaData& data, std::string_view subject) {
    if (!data.payload) return Fail(ErrorCode::kBusy, "the data is too large for the console");
    KRONIKA_TRY(registry_);
    if (client::Now() >= deadline_) return GiveUp({ErrorCode::kTimedOut, "decoding took too long"});
    if (unknown_.size() >= kUnknownIdsMax && !known_.contains(data.id))
      return Fail(ErrorCode::kNotFound, "too many records name unknown schemas");
    if (!cache_) {
      auto client = inquiry_.visitor().schemas.Connect(SchemaAccess::Purpose::kDecode, deadline_);
      if (!client) return GiveUp(client.error());
      cache_.emplace(std::move(*client));
    }
    const auto found = cache_->Get(data.id, subject);
    (found ? known_ : unknown_).insert(data.id);
    if (!found) {
      const ErrorCode code = found.error().code;
      const bool of_this_id = code == ErrorCode::kNotFound || code == ErrorCode::kInvalidArgument ||
                              code == ErrorCode::kDenied;
      return of_this_id ? std::unexpected(found.error()) : GiveUp(found.error());
    }
    data.type = Name((*found)->format());
    auto json = (*found)->PayloadToJson(AsBytes(*data.payload));
    if (!json) json.error().where = "the data does not match schema " + schema::Describe(data.id);
    return json;
  }

  std::unexpected<Error> GiveUp(const Error& why) {
    inquiry_.Note(fmt::format("Some records are not decoded by their schemas: {}", Sentence(why)));
    registry_ = std::unexpected(why);
    return std::unexpected(why);
  }

  const std::size_t json_bytes_max_;
  Inquiry& inquiry_;
  const client::Moment deadline_ = client::Now() + kDecodingTimeMax;
  Status registry_;  // fails once the registry is not asked any more
  std::optional<client::SchemaCache> cache_;
  std::set<schema::SchemaId> known_;
  std::set<schema::SchemaId> unknown_;
};

}  // namespace

void DecodeRecords(std::vector<RecordExcerpt>& records, std::size_t json_bytes_max,
                   Inquiry& inquiry) {
  RecordDecoder decoder(json_bytes_max, inquiry);
  // Values come first, so that keys that only look like ids cannot use up the limits.
  for (const auto part : {&RecordExcerpt::value, &RecordExcerpt::key}) {
    const std::string subject =
        inquiry.info().topics.front().name + (part == &RecordExcerpt::key ? "-key" : "-value");
    for (RecordExcerpt& record : records) {
      if (auto& data = (record.*part).by_schema) decoder.Decode(*data, subject);
    }
  }
}

}  // namespace kronika::web
