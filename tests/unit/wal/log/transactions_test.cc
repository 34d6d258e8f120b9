// The aborted index, and compaction of a log with transactions: through passes, crashes and
// installs, a read_committed consumer knows what was committed and nothing else.
#include <gtest/gtest.h>

#include <set>

#include "base/crc32c.h"
#include "compaction_world.h"
#include "wal/marker.h"

namespace kronika::wal {
namespace {

TEST(AbortedIndex, FindsWhatAScanFinds) {
  SeededRng rng(1);
  const auto below = [&](std::uint64_t bound) {
    return static_cast<std::int64_t>(rng.Below(bound));
  };
  AbortedIndex index;
  std::vector<AbortedTransaction> all;
  for (std::int64_t marker = 100; marker < 3000; marker += 1 + below(5)) {
    all.push_back({below(5), marker - 1 - below(rng.Chance(0.1) ? 99 : 5), marker});
    const AbortedIndex copy = index;
    index.Add(all.back());
    ASSERT_EQ(copy.size() + 1, index.size()) << "a copy stays as it is";
    if (rng.Chance(0.05)) {
      const std::int64_t gone[] = {marker - below(20)};
      index.RemoveMarkers(gone);
      index.KeepMarkersIn(marker - 150, INT64_MAX);
      std::erase_if(all, [&](const auto& it) {
        return it.marker_offset == gone[0] || it.marker_offset < marker - 150;
      });
    }
    const std::int64_t from = marker - below(200), to = from + 1 + below(30);
    auto expected = all;
    std::erase_if(expected,
                  [&](const auto& it) { return it.marker_offset < from || it.first_offset >= to; });
    ASSERT_EQ(index.Overlapping(from, to), expected);
  }
}

TEST(AbortedIndex, AManifestHasItInEveryLayoutButTheFirst) {
  Manifest manifest{.end_offset = 10, .segments = {{}}};
  // Each earlier layout lacks one more of the four counts at the end.
  const auto in_layout = [&](char layout) {
    std::string body = EncodeManifest(manifest).substr(8);
    body.resize(body.size() - 4 * static_cast<std::size_t>('6' - layout));
    return std::string("KPM") + layout + LeWriter().Int(crc32c::Value(AsBytes(body))).Take() + body;
  };
  EXPECT_TRUE(DecodeManifest(AsBytes(in_layout('2'))).value() == manifest);
  manifest.aborted.Add({7, 2, 9});
  EXPECT_TRUE(in_layout('3').ends_with(
      std::string_view("\1\0\0\0\7\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\11\0\0\0\0\0\0\0", 28)));
  EXPECT_EQ(in_layout('6'), EncodeManifest(manifest));
  for (const char layout : {'3', '4', '5', '6'})
    EXPECT_TRUE(DecodeManifest(AsBytes(in_layout(layout))).value() == manifest) << layout;
  manifest.end_offset = 9;
  EXPECT_FALSE(DecodeManifest(AsBytes(EncodeManifest(manifest))));
}

// Four producers whose transactions overlap, over few keys.
class TransactionWorld : public CompactionWorld {
 public:
  using CompactionWorld::CompactionWorld;

  // All transactions have ended afterwards, and all is in segments.
  void Fill(int batches) {
    for (; batches > 0; --batches) {
      const auto producer = static_cast<std::int64_t>(rng().Below(4));
      rng().Chance(0.3) ? End(producer) : Write(producer);
    }
    while (!open_.empty()) End(open_.begin()->first);
    ASSERT_TRUE(Wait<void>([&](auto done) { Take(Store::kSynced, std::move(done)); }));
  }

  // Reads `from`, which runs in `host`, as Kafka's consumer does.
  void Check(LogWorld& host, PartitionLog& from) {
    Consumer consumer;
    for (std::int64_t offset = 0; offset < from.end_offset();) {
      const auto range = host.Wait<BatchRange>([&](auto done) {
        from.Read(offset, {.bytes_max = 1 + rng().Below(8000)}, std::move(done));
      });
      ASSERT_TRUE(range && range->next_offset > offset);
      consumer.Take(Flatten(range->batches).bytes(),
                    from.aborted().Overlapping(offset, range->next_offset));
      offset = range->next_offset;
    }
    std::ranges::sort(written, {}, &KeyedRecord::offset);
    EXPECT_EQ(Fold(consumer.records), Fold(written));
    for (const auto& record : consumer.records)
      ASSERT_TRUE(std::ranges::binary_search(written, record.offset, {}, &KeyedRecord::offset))
          << record.offset << " was aborted";
    for (const std::int64_t batch : consumer.batches)
      ASSERT_TRUE(consumer.markers.contains(marker_of_.at(batch))) << batch << " lost its marker";
    for (const auto& aborted : from.aborted().Overlapping(0, INT64_MAX))
      ASSERT_TRUE(consumer.markers.contains(aborted.marker_offset))
          << "an entry without its marker";
    markers_left = consumer.markers.size();
  }
  void Check() { Check(*this, log()); }

  double deletions = 0.2;  // the share of tombstones
  std::size_t markers_written = 0;
  std::size_t markers_left = 0;

 private:
  struct Consumer {
    void Take(Bytes answer, std::vector<AbortedTransaction> aborted) {
      std::set<std::int64_t> aborting;
      while (!answer.empty()) {
        const BatchHeader header = ParseCheckedBatch(answer).value();
        const Bytes batch = answer.first(header.total_bytes);
        answer = answer.subspan(header.total_bytes);
        std::erase_if(aborted, [&](const auto& it) {
          if (it.first_offset > header.last_offset()) return false;
          aborting.insert(it.producer_id);
          return true;
        });
        (header.control() ? markers : batches).insert(header.base_offset);
        if (header.control()) {
          if (!ParseMarker(batch, header).value().commit) aborting.erase(header.producer_id);
        } else if (!aborting.contains(header.producer_id)) {
          std::ranges::move(RecordsOf(batch), std::back_inserter(records));
        }
      }
    }
    std::vector<KeyedRecord> records;
    std::set<std::int64_t> batches, markers;
  };

  RecordBuilder::Options NextOf(std::int64_t producer) {
    return {.base_offset = log().end_offset(),
            .producer_id = producer,
            .producer_epoch = 0,
            .transactional = true};
  }
  void Write(std::int64_t producer) {
    KeyedRecord record{log().end_offset(), now_ms, std::to_string(rng().Below(25)), std::nullopt};
    if (!rng().Chance(deletions))
      record.value = std::string(100, 'v') + std::to_string(record.offset);
    last_batches[producer] = record.offset;
    AppendBuilt(RecordBuilder(NextOf(producer)).Add({now_ms, record.key, record.value}).Build(),
                now_ms);
    open_[producer].push_back(std::move(record));
  }
  void End(std::int64_t producer) {
    const bool commit = rng().Chance(0.5);
    const std::int64_t offset = log().end_offset();
    AppendBuilt(BuildTransactionMarker(NextOf(producer), now_ms, commit, 1), now_ms);
    ++markers_written;
    const std::vector<KeyedRecord>& records = open_[producer];
    if (!commit && !records.empty()) log().AddAborted({producer, records.front().offset, offset});
    for (const KeyedRecord& record : records) {
      marker_of_[record.offset] = offset;
      if (commit) written.push_back(record);
    }
    open_.erase(producer);
  }

  std::map<std::int64_t, std::vector<KeyedRecord>> open_;
  std::map<std::int64_t, std::int64_t> marker_of_;  // by the offset of a batch
};

TEST(TransactionCompaction, ConsumersKnowWhatWasCommittedThroughPassesAndCrashes) {
  for (std::uint64_t seed = 1; seed <= 15 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TransactionWorld world(seed);
    world.disk().SetDelays(std::chrono::microseconds(200), std::chrono::milliseconds(1));
    for (int round = 0; round < 12; ++round) {
      world.Fill(60);
      world.now_ms += world.delete_retention_ms;
      if (round % 3 == 1) {
        world.log().Compact(world.Task(), [](const auto&) {});
        world.scheduler().RunFor(std::chrono::microseconds(world.rng().Below(60'000)));
        world.CrashAndForget();
        world.Check();
      }
      world.CompactAll();
      world.Check();
    }
    EXPECT_LT(world.markers_left, world.markers_written / 2);
  }
}

TEST(TransactionCompaction, AMarkerStaysForTheDeleteRetentionAfterItsData) {
  TransactionWorld world(1);
  for (int round = 0; round < 5; ++round) {
    world.Fill(60);
    world.CompactAll();
  }
  world.Check();
  EXPECT_EQ(world.markers_left, world.markers_written);
}

TEST(TransactionCompaction, ACheckpointLeavesOutWhatIsAbortedAfterIt) {
  TransactionWorld world(1);
  world.Fill(30);
  const AbortedIndex before = world.log().aborted();
  std::optional<Manifest> made;
  world.log().Checkpoint({.applied = Index{world.journal().size()}},
                         [&](Result<Manifest> manifest) { made = manifest.value(); });
  world.Fill(30);
  ASSERT_GT(world.log().aborted().size(), before.size());
  EXPECT_TRUE(made.value().aborted == before);
}

// The manifest is sent first, and the pass goes on to drop markers that it names.
TEST(TransactionCompaction, AnInstallUnderAPassHasEveryEntrysMarkerOrEnds) {
  int whole = 0, ended = 0;
  for (std::uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TransactionWorld leader(seed), follower(seed + 1000);
    leader.deletions = 0;  // a dropped tombstone would end the install, too
    for (int pass = 0; pass < 2; ++pass) {
      leader.Fill(100);
      leader.CompactAll();
    }
    leader.Fill(60);
    leader.Settle();
    leader.now_ms += leader.delete_retention_ms;
    leader.disk().SetDelays(std::chrono::microseconds(200), std::chrono::milliseconds(1));
    leader.log().Compact(leader.Task(), [](const auto&) {});
    ASSERT_TRUE(leader.Checkpoint());
    const Staged staged = Stream(leader, follower, [&] {
      leader.scheduler().RunFor(std::chrono::milliseconds(leader.rng().Below(seed)));
    });
    leader.Settle();
    ++(staged.manifest ? whole : ended);
    if (!staged.manifest) continue;
    ASSERT_TRUE(follower.Close());
    ASSERT_TRUE(follower.Wait<void>(
        [&](auto done) { AdoptStaged(follower.files(), *staged.manifest, std::move(done)); }));
    PartitionLog installed(follower.environment(), SmallOptions(), *staged.manifest);
    leader.Check(follower, installed);
  }
  EXPECT_GT(whole, 2);
  EXPECT_GT(ended, 2);
}

}  // namespace
}  // namespace kronika::wal
