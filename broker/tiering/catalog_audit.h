// CatalogAudit: asks the bucket for the objects that a catalog names for a range of offsets.
//
// On the shard's loop. It ends with the object; `done` never runs inside the constructor, and may
// destroy the object.
// 1. An object counts as lost only if a GET of its footer says so, because listings may be late.
// 2. Extents that no readable trailer leads to are lost as well: no reader would find them.
// 3. It holds one page of keys at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/scope.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {

struct LostRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
  std::uint64_t objects = 1;
  std::string key = {};  // of one of them
  bool operator==(const LostRange&) const = default;
};

class CatalogAudit {
 public:
  // Beyond it the last range grows over sound objects, too.
  static constexpr std::size_t kRangesMax = 1000;

  enum class Method : std::uint8_t {
    kProbe,  // one GET for each object, at once; it ends early after some hundred
    kList,   // a listing for 1,000 objects and a trailer for 16, at the broker's bounded rate
  };
  struct Query {
    wal::CatalogPtr catalog;
    std::int64_t from = 0;
    std::int64_t to = INT64_MAX;
    Method method = Method::kList;
  };
  struct Outcome {
    std::int64_t from = 0;
    std::int64_t to = 0;                // how far it came
    std::vector<LostRange> lost = {};   // ascending
    std::optional<Error> failure = {};  // of the store, at `to`
  };

  CatalogAudit(Tiering& tiering, Query query, std::move_only_function<void(Outcome)> done);

 private:
  void FindNext();
  void OnFound(const Result<wal::FoundExtent>& found);
  // `send` gets a slot, which its request keeps until the answer.
  void Request(std::move_only_function<void(Slot)> send);
  void CheckExtent();
  void ListFrom(const std::string& key);
  void Probe(const std::string& key);
  void Pass(bool is_present);
  void Finish(std::optional<Error> failure);

  Tiering& tiering_;
  const Query query_;
  std::move_only_function<void(Outcome)> done_;
  Outcome outcome_;
  wal::Span span_;  // the smallest one that is known to hold `outcome_.to`
  bool in_search_ = false;
  std::size_t passed_ = 0;
  std::string listed_folder_;
  ObjectPage page_;
  Scope scope_{tiering_.environment().loop};
};

}  // namespace kronika::broker
