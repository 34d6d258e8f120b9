// The request and response of POST /v1/mirror/promote. Plain values; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace kronika::broker {

struct PromotionRequest {
  std::string link = {};
  std::vector<std::string> topics = {};  // empty: all, and the link ends
  bool dry_run = false;
  std::int32_t quiet_ms = 2000;  // for how long the source's ends must not move
  std::int32_t timeout_ms = 30'000;
  bool accept_loss = false;
  // These two are for a planned switch (metadata/image/site_switch.h). It refuses where another
  // promotion aborts a transaction or leaves a group's offsets behind.
  std::uint64_t switch_attempt = 0;
  std::int64_t shared_producer_ids_end = INT64_MAX;  // see metadata::MirrorEnded
  // The mirrors take the source's log starts. A broker of 0.5.0 that forwards the request drops
  // this field, so its absence must be the choice that deletes nothing.
  bool follows_deletions = false;

  bool is_switch() const { return switch_attempt != 0; }

  // Release 0.5.0 leaves out trailing fields that have their defaults.
  static void Fields(auto& io, auto& self) {
    io(self.link, self.topics, self.dry_run, self.quiet_ms, self.timeout_ms);
    if (io.HasMore()) io(self.accept_loss);
    if (io.HasMore()) io(self.switch_attempt, self.shared_producer_ids_end);
    if (io.HasMore()) io(self.follows_deletions);
    io.IgnoreRest();
  }
};

struct PromotionResponse {
  std::vector<std::string> refusals = {};  // with any, nothing was promoted
  std::vector<std::string> topics = {};    // that this call promoted, or would promote
  std::int64_t groups = 0;
  std::int64_t transactional_ids = 0;
  std::vector<std::int64_t> forgotten_producers = {};  // this cluster gave out their ids too
  std::vector<std::string> notes = {};  // what each group repeats, and which ids are fenced
  static void Fields(auto& io, auto& self) {
    io(self.refusals, self.topics, self.groups, self.transactional_ids, self.forgotten_producers,
       self.notes);
    io.IgnoreRest();
  }
};

}  // namespace kronika::broker
