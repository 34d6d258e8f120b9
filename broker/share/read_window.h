// ReadWindow: a piece of the log, sorted out for one share group: which offsets have records that
// it may get, and when.
//
// Pure; any thread. Offsets of the window that lie in no run have nothing for the group: markers,
// aborted batches, and what compaction removed (safety rule Q7).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/buffer.h"
#include "broker/model/transactional.h"
#include "broker/share/range_map.h"
#include "metadata/configs/share_settings.h"
#include "wal/delivery_times.h"

namespace kronika::broker {

// What decides of single records, so that their batches have to be taken apart.
struct WindowRules {
  bool read_committed = false;
  bool delivery_headers = false;
  std::optional<metadata::HeaderFilter> filter = std::nullopt;
  bool operator==(const WindowRules&) const = default;
};

struct ReadWindow {
  struct Batch {
    Slice bytes;
    wal::BatchHeader header;
  };
  // Records of one batch that are treated alike.
  struct Run {
    OffsetRange range;
    std::size_t batch = 0;
    wal::DeliveryTimes times = {};
    bool filtered_out = false;
  };

  OffsetRange range;
  std::vector<Batch> batches = {};
  std::vector<Run> runs = {};  // ascending

  bool Covers(std::int64_t offset) const { return offset >= range.first && offset < range.end; }
  std::size_t bytes() const;
};

// Of a read from `offset`, by the batches' headers alone: each batch is one run.
ReadWindow MakeWindow(std::int64_t offset, const Slices& batches,
                      std::span<const AbortedFrom> aborted = {});

// Whether the window is right only after ScanRecords.
bool NeedsScan(const ReadWindow& window, const WindowRules& rules);
// Whether that is too much work for the loop.
bool IsSlowToScan(const ReadWindow& window);
// Makes the runs from the records. It ends the window early where there are very many.
void ScanRecords(ReadWindow& window, const WindowRules& rules);

}  // namespace kronika::broker
