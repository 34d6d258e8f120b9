// The registry's REST API as a pure function: (request, snapshot) -> response and records.
//
// Any thread. The paths, members and error codes are those of Confluent's Schema Registry API
// reference. Invariants:
// 1. Records are returned only if the topic is this registry's.
// 2. They are valid only directly behind the records that the snapshot has seen (R1).
// 3. They include the id watermarks whenever those change (R2, R3).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "services/registry/api/call.h"
#include "services/registry/api/rights.h"
#include "services/registry/state/parsed_schemas.h"

namespace kronika::registry {

// By how much ids jump when the topic may have lost some (R3).
inline constexpr std::int64_t kIdJump = 1'000'000;

// What a request needs of the snapshot (R4).
enum class Freshness : std::uint8_t {
  kNone,       // not even that the topic has been read
  kUnlessHit,  // a confirmed one only if another one gives an error
  kConfirmed,  // all that was committed before the request arrived
};

// The queue in which a request waits for a thread.
enum class Lane : std::uint8_t {
  kLookups,  // no parser runs, and no list is made
  kQueries,
  kWrites,  // one at a time
};

struct Route;

// A request whose route is known.
struct Request {
  const Route* route = nullptr;
  std::string_view name = {};  // of the route, for audit lines
  Freshness freshness = Freshness::kConfirmed;
  Lane lane = Lane::kQueries;
  bool checks_all_schemas = false;          // so it may take minutes
  std::optional<std::string> context = {};  // of a path below /contexts
  std::string subject = {};
  std::string argument = {};
  std::string query = {};
  std::string body = {};
  metadata::Caller caller = {};
};

// `target` is the path with its query. Leaves `body` and `caller` to be set. It is cheap enough for
// the loop.
ApiResult<Request> RouteRequest(std::string_view method, std::string_view target);

struct Snapshot {
  const State& state;
  ParsedSchemas& parsed;
  const metadata::Image& image;
  std::function<bool()> out_of_time = [] { return false; };
  // Of all stored schemas, which every broker holds in memory.
  std::size_t schema_bytes_max = SIZE_MAX;
  ServerVersion version = {};
};

struct Outcome {
  enum class Effect : std::uint8_t {
    kNone,
    kAppend,       // append `records`, then reply
    kCreateTopic,  // create the topic, then execute the request again
    kAdoptTopic,   // mark the topic, then reply
  };
  Reply reply;
  Effect effect = Effect::kNone;
  std::vector<Record> records = {};
  std::string subject = {};  // after aliases
  std::optional<Denial> denial = {};
  bool is_fallback = false;  // as in Call
};

Outcome Execute(const Request& request, const Snapshot& snapshot);

}  // namespace kronika::registry
