// See schema_check.h.
#include "broker/partition/schemas/schema_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>

#include "base/precise_clock.h"

namespace kronika::broker {
namespace {

using metadata::SubjectStrategy;

constexpr std::size_t kTagBytesWithId = 5;
constexpr std::size_t kTagBytesWithGuid = 17;
// A decoder's message may quote the payload.
constexpr std::size_t kFaultTextBytesMax = 500;

// A key or value, split at its schema id.
struct TaggedData {
  Bytes tag;          // the magic byte with the id or GUID; empty if there is none
  Bytes header_rest;  // what follows the tag in a header: Protobuf's message indexes
  Bytes body;
};

TaggedData SplitAtTag(const wal::RecordView& record, bool is_key) {
  const Bytes data = is_key ? *record.key : *record.value;
  std::optional<Bytes> header;
  if (record.header_count > 0)
    header = wal::FindLastHeader(record, is_key ? "__key_schema_id" : "__value_schema_id");
  const Bytes tagged = header.value_or(data);
  if (tagged.empty() || tagged[0] > std::byte{1}) return {};
  const std::size_t size = tagged[0] == std::byte{0} ? kTagBytesWithId : kTagBytesWithGuid;
  if (tagged.size() < size) return {};
  if (header) return {tagged.first(size), tagged.subspan(size), data};
  return {data.first(size), {}, data.subspan(size)};
}

// None: the GUID is unknown.
std::optional<std::int32_t> IdOfTag(Bytes tag, const SchemaTable& table, std::string_view context) {
  if (tag.size() == kTagBytesWithGuid) {
    Uuid guid;
    std::memcpy(guid.bytes.data(), tag.data() + 1, guid.bytes.size());
    return table.IdOfGuid(context, guid);
  }
  std::uint32_t id = 0;
  for (const std::byte each : tag.subspan(1)) id = id << 8 | std::to_integer<std::uint32_t>(each);
  return static_cast<std::int32_t>(id);
}

std::string TopicSubject(std::string_view topic, bool is_key) {
  return std::string(topic).append(is_key ? "-key" : "-value");
}

struct RecordFault {
  SchemaFault kind = SchemaFault::kNoSchemaId;
  std::string text;
  // Set if the text, or the kind of fault, depends on what this schema contains.
  std::optional<std::int32_t> reveals = std::nullopt;
};

// Checks the keys, or the values, of one batch. It looks each schema up once.
class PartCheck {
 public:
  PartCheck(const metadata::ValidationSettings& settings, const SchemaTable* table, bool is_key)
      : settings_(settings), table_(table), is_key_(is_key) {}

  std::optional<RecordFault> Check(const wal::RecordView& record) {
    if (!part_.enabled || (is_key_ && !record.key)) return std::nullopt;
    const TaggedData data = SplitAtTag(record, is_key_);
    if (data.tag.empty()) {
      return RecordFault{SchemaFault::kNoSchemaId,
                         "has no schema id; write it with a schema registry serializer"};
    }
    const auto id = table_ != nullptr ? IdOfTag(data.tag, *table_, context_) : std::nullopt;
    if (!id)
      return RecordFault{SchemaFault::kUnknownSchema, "names a schema GUID that is not registered"};
    if (by_topic_) {
      if (auto fault = CheckSubject(topic_subject_, *id)) return fault;
      if (!settings_.decodes_payloads) return std::nullopt;
    }
    const auto& schema = Parsed(*id);
    if (!schema && schema.error().code == ErrorCode::kNotFound) {
      return RecordFault{SchemaFault::kUnknownSchema,
                         fmt::format("has schema id {}, which is not registered", *id)};
    }
    auto fault =
        schema ? CheckPayload(**schema, *id, PayloadOf(data)) : CannotDecode(*id, schema.error());
    if (fault && &schema != &too_many_) fault->reveals = id;
    return fault;
  }

  InvalidRecord Describe(std::int32_t index, const RecordFault& fault) {
    const std::string_view part = is_key_ ? "key" : "value";
    InvalidRecord out{index, fmt::format("the {} {}", part, fault.text)};
    if (!fault.reveals) return out;
    const auto [own, added] = is_own_.try_emplace(*fault.reveals);
    if (added) own->second = table_->IsUsedByTopic(settings_.topic, {context_, *fault.reveals});
    if (own->second) return out;
    out.discreet_text = fmt::format(
        "the {} has schema id {}, and either does not match it or may not use it in this topic; "
        "the broker's log has the cause",
        part, *fault.reveals);
    return out;
  }

 private:
  using ParsedSchema = Result<std::shared_ptr<const RecordSchema>>;

  static RecordFault CannotDecode(std::int32_t id, const Error& why) {
    std::string text = why.Describe();
    if (text.size() > kFaultTextBytesMax) {
      std::size_t end = kFaultTextBytesMax;
      while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;  // UTF-8
      text.replace(end, std::string::npos, "...");
    }
    return {SchemaFault::kInvalidPayload,
            fmt::format("cannot be decoded with schema id {}: {}", id, text)};
  }

  std::optional<RecordFault> CheckPayload(const RecordSchema& schema, std::int32_t id,
                                          Bytes payload) {
    if (auto fault = by_topic_ ? std::nullopt : CheckRecordName(schema, id, payload)) return fault;
    const Status valid = settings_.decodes_payloads ? schema.Validate(payload) : Status();
    if (!valid) return CannotDecode(id, valid.error());
    return std::nullopt;
  }

  std::optional<RecordFault> CheckSubject(std::string_view subject, std::int32_t id) {
    if (id == known_id_ && subject == known_subject_) return std::nullopt;
    if (!table_->SubjectHas(subject, {context_, id})) {
      const std::string where =
          by_topic_ ? "the subject " + topic_subject_ : "the subject for its record name";
      return RecordFault{
          SchemaFault::kUnknownSchema,
          fmt::format("has schema id {}, which is not registered under {}", id, where)};
    }
    known_id_ = id;
    known_subject_ = subject;
    return std::nullopt;
  }

  std::optional<RecordFault> CheckRecordName(const RecordSchema& schema, std::int32_t id,
                                             Bytes payload) {
    const auto name = schema.RecordName(payload);
    if (!name) return CannotDecode(id, name.error());
    if (part_.strategy == SubjectStrategy::kRecordName) return CheckSubject(*name, id);
    return CheckSubject(settings_.topic + "-" + *name, id);
  }

  const ParsedSchema& Parsed(std::int32_t id) {
    if (const auto found = parsed_.find(id); found != parsed_.end()) return found->second;
    if (parsed_.size() >= kParsedMax) return too_many_;
    return parsed_.emplace(id, table_->Parse({context_, id})).first->second;
  }

  Bytes PayloadOf(const TaggedData& data) {
    if (data.header_rest.empty()) return data.body;
    joined_.assign(data.header_rest.begin(), data.header_rest.end());
    joined_.insert(joined_.end(), data.body.begin(), data.body.end());
    return joined_;
  }

  static constexpr std::size_t kParsedMax = 1000;

  const metadata::ValidationSettings& settings_;
  const SchemaTable* const table_;
  const bool is_key_;
  const metadata::ValidationSettings::Part part_ = is_key_ ? settings_.key : settings_.value;
  const std::string topic_subject_ = TopicSubject(settings_.topic, is_key_);
  const bool by_topic_ = part_.strategy == SubjectStrategy::kTopicName;
  // A record's name is known only from its schema, so it cannot choose the schema's context.
  const std::string context_ =
      part_.enabled && by_topic_ && table_ != nullptr ? table_->ContextOf(topic_subject_) : "";
  std::optional<std::int32_t> known_id_;  // with its subject: the last pair that was found
  std::string known_subject_;
  std::map<std::int32_t, ParsedSchema> parsed_;
  std::map<std::int32_t, bool> is_own_;  // by id: whether the topic's subjects use it
  const ParsedSchema too_many_ =
      Fail(ErrorCode::kInvalidArgument,
           "the batch names too many different schemas; send smaller batches");
  std::vector<std::byte> joined_;
};

}  // namespace

bool NeedsOnlyIds(const metadata::ValidationSettings& settings) {
  const auto by_topic = [](const metadata::ValidationSettings::Part& part) {
    return !part.enabled || part.strategy == SubjectStrategy::kTopicName;
  };
  return !settings.decodes_payloads && by_topic(settings.key) && by_topic(settings.value);
}

void KnownIdsCheck::OnRecord(std::int32_t /*index*/, const wal::RecordView& record) {
  if (!all_known_ || !record.value) return;
  all_known_ = (!settings_.key.enabled || !record.key || IsKnown(record, /*is_key=*/true)) &&
               (!settings_.value.enabled || IsKnown(record, /*is_key=*/false));
}

bool KnownIdsCheck::IsKnown(const wal::RecordView& record, bool is_key) {
  const Bytes tag = SplitAtTag(record, is_key).tag;
  if (tag.empty()) return false;
  std::string& last = last_known_[is_key ? 1 : 0];
  // A comparison of constant size needs no call.
  if (tag.size() == kTagBytesWithId && last.size() == kTagBytesWithId
          ? std::memcmp(tag.data(), last.data(), kTagBytesWithId) == 0
          : AsText(tag) == last)
    return true;
  const std::string subject = TopicSubject(settings_.topic, is_key);
  const std::string context = table_.ContextOf(subject);
  const auto id = IdOfTag(tag, table_, context);
  if (!id || !table_.SubjectHas(subject, {context, *id})) return false;
  last = AsText(tag);
  return true;
}

SchemaVerdict CheckSchemas(Bytes batch, const wal::BatchHeader& header,
                           const metadata::ValidationSettings& settings, const SchemaTable* table,
                           Duration time_max) {
  const Instant until = PreciseNow() + time_max;
  SchemaVerdict out;
  PartCheck keys(settings, table, /*is_key=*/true);
  PartCheck values(settings, table, /*is_key=*/false);
  wal::RecordReader reader(batch, header);
  for (std::int32_t index = 0; index < header.record_count; ++index) {
    // A schema can make each tiny record cost many steps. Few are checked between two readings.
    if (index % 8 == 7 && PreciseNow() >= until) return {.timed_out = true};
    const auto record = reader.Next();
    PartCheck* part = &keys;
    std::optional<RecordFault> fault;
    if (!record) {
      ++out.invalid[std::to_underlying(SchemaFault::kInvalidPayload)];
      out.records.push_back({index, record.error().text});
      break;
    }
    if (!(*record)->value) continue;
    fault = keys.Check(**record);
    if (!fault) {
      part = &values;
      fault = values.Check(**record);
    }
    if (!fault) continue;
    ++out.invalid.at(std::to_underlying(fault->kind));
    if (out.records.size() < wal::kNamedRecordsMax)
      out.records.push_back(part->Describe(index, *fault));
  }
  return out;
}

}  // namespace kronika::broker
