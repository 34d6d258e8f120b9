// See record_decoder.h.
#include "services/console/record_decoder.h"

#include <fmt/format.h>

namespace kronika::web {
namespace {

// Binary data without a schema may look as if each record had another id.
constexpr std::size_t kUnknownIdsMax = 10;

}  // namespace

RecordDecoder::RecordDecoder(Inquiry& inquiry, const std::string& topic, client::Moment deadline)
    : inquiry_(inquiry), deadline_(deadline), keys_{topic + "-key"}, values_{topic + "-value"} {}

void RecordDecoder::Decode(RecordExcerpt& record) {
  if (record.value.by_schema) DecodePart(*record.value.by_schema, values_);
  if (record.key.by_schema) DecodePart(*record.key.by_schema, keys_);
}

void RecordDecoder::DecodePart(SchemaData& data, Subject& subject) {
  const auto json = ToJson(data, subject);
  if (!json) {
    data.problem = Sentence(json.error());
    return;
  }
  data.json = Cut(AsBytes(*json), kJsonBytesMax).bytes;
  data.json_is_cut = data.json.size() < json->size();
}

Result<std::string> RecordDecoder::ToJson(SchemaData& data, Subject& subject) {
  if (!data.payload) return Fail(ErrorCode::kBusy, "the data is too large for the console");
  KRONIKA_TRY(registry_);
  if (client::Now() >= deadline_) return GiveUp({ErrorCode::kTimedOut, "decoding took too long"});
  if (subject.unknown.size() >= kUnknownIdsMax && !subject.known.contains(data.id))
    return Fail(ErrorCode::kNotFound, "too many records name unknown schemas");
  if (!cache_) {
    auto client = inquiry_.visitor().schemas.Connect(SchemaAccess::Purpose::kDecode, deadline_);
    if (!client) return GiveUp(client.error());
    cache_.emplace(std::move(*client));
  }
  const auto found = cache_->Get(data.id, subject.name);
  (found ? subject.known : subject.unknown).insert(data.id);
  if (!found) {
    const ErrorCode code = found.error().code;
    const bool of_this_id = code == ErrorCode::kNotFound || code == ErrorCode::kInvalidArgument ||
                            code == ErrorCode::kDenied;
    return of_this_id ? std::unexpected(found.error()) : GiveUp(found.error());
  }
  const schema::Schema& parsed = **found;
  data.type = Name(parsed.format());
  auto json = parsed.PayloadToJson(AsBytes(*data.payload));
  if (!json) json.error().where = "the data does not match schema " + schema::Describe(data.id);
  if (json && parsed.format() == schema::Format::kProtobuf)
    data.message = parsed.RecordName(AsBytes(*data.payload)).value_or("");
  return json;
}

std::unexpected<Error> RecordDecoder::GiveUp(const Error& why) {
  inquiry_.Note(fmt::format("Some records are not decoded by their schemas: {}", Sentence(why)));
  registry_ = std::unexpected(why);
  return std::unexpected(why);
}

}  // namespace kronika::web
