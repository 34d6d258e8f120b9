// Runs a request's handler, and turns its changes into records; see api.h.
#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/image/image.h"
#include "schema/json_writer.h"
#include "services/registry/api/routes.h"

namespace kronika::registry {
namespace {

// A record's lengths, offset and timestamp.
constexpr std::size_t kRecordOverheadBytes = 32;

// The ids of a deleted or lost topic are unknown, and may have jumped too. So its successor takes
// one of a thousand ranges far above those, chosen by its random topic id and by the generation.
std::int64_t JumpsOfEmptySuccessor(const metadata::Image& image, const metadata::Topic& topic) {
  const std::uint64_t drawn = crc32c::Value(std::as_bytes(std::span(topic.id.bytes)));
  return static_cast<std::int64_t>(100 + (drawn + image.generation.value) % 1000);
}

// Each recovery may have lost ids, also those that were given out after the jump of the last one.
std::int32_t HighestDefaultId(const State& state, const metadata::Image& image) {
  const auto topic = image.FindTopic(metadata::kSchemasTopic);
  const std::int32_t highest = state.FindContext("").highest_id;
  const IdWatermark& stored = state.watermark();
  // A restore from a bucket that lacks the topic's records gives a log that starts late.
  const bool lacks_start = stored.lineage.empty() && state.log_start() > 0;
  // Records may also name the ids of a deleted topic of this name.
  const bool follows_deleted =
      stored.lineage.empty() &&
      image.name_floors.Find(metadata::NameSlot(metadata::kSchemasTopic)) != nullptr;
  if (!topic || !(lacks_start || follows_deleted ||
                  metadata::MayHaveLostSchemas(image, *topic, stored.lineage)))
    return highest;
  const bool starts_anew = highest == 0 && (follows_deleted || image.generation.value > 1);
  const std::int64_t jumps =
      starts_anew ? JumpsOfEmptySuccessor(image, *topic)
                  : metadata::CountLineageChanges(image, *topic, stored.lineage, stored.generation);
  const std::int64_t jumped = highest + kIdJump * jumps;
  return static_cast<std::int32_t>(std::min<std::int64_t>(jumped, INT32_MAX));
}

// Every write stores the default context's jumps, so they also cover a context that was lost whole.
std::int32_t HighestIdInUse(const Call& call) {
  const std::int32_t of_default = HighestDefaultId(call.state, call.image);
  if (call.context().empty()) return of_default;
  const Context context = call.state.FindContext(call.context());
  const std::int64_t missed =
      std::max<std::int64_t>(of_default / kIdJump - context.watermark.jumps, 0);
  return static_cast<std::int32_t>(
      std::min<std::int64_t>(context.highest_id + missed * kIdJump, INT32_MAX));
}

void AddWatermarks(Call& call, const metadata::Topic& topic) {
  const std::string context(call.context());
  const IdWatermark of_default{
      context.empty() ? call.highest_id : HighestDefaultId(call.state, call.image),
      metadata::SchemasLineage(call.image, topic),
      static_cast<std::int64_t>(call.image.generation.value)};
  if (of_default != call.state.watermark()) call.changes.emplace_back(of_default);
  const Context stored = call.state.FindContext(context);
  const ContextWatermark own{context, call.highest_id,
                             static_cast<std::int32_t>(of_default.highest_id / kIdJump)};
  const bool has_ids = stored.highest_id > 0 || call.highest_id != HighestIdInUse(call);
  if (!context.empty() && has_ids && own != stored.watermark) call.changes.emplace_back(own);
}

ApiStatus CheckNeed(Call& call, Need need) {
  using metadata::Operation;
  switch (need) {
    case Need::kByHandler:
      return {};
    case Need::kRead:
      return call.rights.RequireRead(call.subject);
    case Need::kWrite:
      return call.rights.Require(Operation::kWrite, call.subject);
    case Need::kReadSettings:
      return call.rights.RequireReadOfSettings(call.subject);
    case Need::kAlterConfigs:
      return call.rights.Require(Operation::kAlterConfigs, call.subject);
  }
  std::unreachable();
}

Response Handle(Call& call, const Request& request) {
  const Route& route = *request.route;
  if (route.path.contains("subjects/")) call.subject = call.state.ResolveAlias(call.subject);
  if (request.lane == Lane::kWrites) call.highest_id = HighestIdInUse(call);
  KRONIKA_TRY(CheckNeed(call, route.need));
  if ((route.method == "POST" || route.method == "PUT") && !request.checks_all_schemas) {
    auto body = ParseMessage(request.body);
    if (!body)
      return Reject(Code::kBadRequest, "The body cannot be read as JSON: " + body.error().text);
    if (!body->is_object()) return Reject(Code::kUnprocessable, "The body must be a JSON object");
    call.body = std::move(*body);
  }
  return route.handle(call);
}

ApiStatus CheckTopicIsWritable(const metadata::Image& image) {
  using enum metadata::SchemasTopicState;
  const auto read_only = [](std::string_view why) {
    return Reject(Code::kNotPermitted, fmt::format("The registry is read-only, because {}", why));
  };
  switch (metadata::StateOfSchemasTopic(image)) {
    case kMissing:
      if (!image.FindHiddenTopic(metadata::kSchemasTopic)) return {};
      return read_only(
          "the topic _schemas was deleted; bring it back with `kronika topic undelete _schemas`, "
          "or give it up with `kronika topic delete _schemas --now --deleted`");
    case kWritable:
      return {};
    case kForeign:
      return read_only(
          "the topic _schemas belongs to another registry; stop that one, then run `kronika schema "
          "adopt`");
    case kMirrored:
      return read_only(
          "the topic _schemas is a mirror; write to its source, or promote the mirror");
    case kRestoring:
      return read_only("the topic _schemas is being restored");
  }
  std::unreachable();
}

ApiStatus PlanEffect(Call& call, Outcome& out) {
  if (call.changes.empty() && !call.adopts_topic) return {};
  // The broker has not read the cluster's first metadata record yet.
  if (call.image.format_version == 0)
    return Reject(Code::kBusy, "The broker is starting; retry later");
  if (call.adopts_topic) {
    out.effect = Outcome::Effect::kAdoptTopic;
    return {};
  }
  KRONIKA_TRY(CheckTopicIsWritable(call.image));
  const auto topic = call.image.FindTopic(metadata::kSchemasTopic);
  if (!topic) {
    out.effect = Outcome::Effect::kCreateTopic;
    return {};
  }
  AddWatermarks(call, *topic);
  auto records = call.state.RecordsFor(call.changes);
  std::size_t bytes = 0;
  for (const auto& [key, value] : records)
    bytes += kRecordOverheadBytes + key.size() + (value ? value->size() : 0);
  if (bytes > kMessageBytesMax) {
    return Reject(Code::kTooLarge,
                  "The change takes more than 4 MiB in _schemas; register a smaller schema, or "
                  "delete the versions one by one");
  }
  out.effect = Outcome::Effect::kAppend;
  out.records = std::move(records);
  return {};
}

}  // namespace

Outcome Execute(const Request& request, const Snapshot& snapshot) {
  Call call{.state = snapshot.state,
            .parsed = snapshot.parsed,
            .image = snapshot.image,
            .out_of_time = snapshot.out_of_time,
            .schema_bytes_max = snapshot.schema_bytes_max,
            .version = snapshot.version,
            .rights = Rights(snapshot.image, request.caller, snapshot.state),
            .query = Query(request.query),
            .path_context = request.context,
            .subject = request.subject,
            .argument = request.argument};
  Outcome out;
  const Response response = Handle(call, request);
  const ApiStatus planned = response ? PlanEffect(call, out) : std::unexpected(response.error());
  if (!planned) {
    out.reply = ErrorReply(planned.error());
  } else if (response->is_null()) {
    out.reply = {204, ""};
  } else if (request.route->path.ends_with("/schema")) {
    out.reply = {200, std::string((*response)["schema"].text())};
  } else {
    out.reply = {200, CompactJson(*response)};
  }
  out.subject = call.subject;
  out.is_fallback = call.is_fallback;
  out.denial = call.rights.denial();
  return out;
}

}  // namespace kronika::registry
