// Catalogs, trailers and the cache of downloads, each by itself.
#include "tests/unit/broker/tiering/tiered_replica.h"
#include "wal/remote/extent_builder.h"

namespace kronika::wal::parts_test {

using namespace std::chrono_literals;

Extent NextOf(const Catalog& catalog) {
  return {.sequence = catalog.sequence,
          .span = {.base_offset = catalog.end_offset(),
                   .end_offset = catalog.end_offset() + 10,
                   .position = catalog.end_position(),
                   .end_position = catalog.end_position() + 100,
                   .last = {.trailer_bytes = 1}}};
}

TEST(Catalog, AMillionExtentsTakeAFewKilobytes) {
  Catalog catalog;
  for (int i = 0; i < 1 << 20; ++i) catalog.Add(NextOf(catalog), 0);
  EXPECT_EQ(catalog.end_offset(), 10 << 20);
  EXPECT_EQ(catalog.spans.size(), 4u * 15 + 16);
  EXPECT_LT(catalog.Encode().size(), 7000u);
  EXPECT_EQ(Catalog::Decode(AsBytes(catalog.Encode())), catalog);
}

TEST(Catalog, AnExtentThatDoesNotFitChangesNothing) {
  Catalog catalog;
  std::vector<Extent> wrong = {NextOf(catalog)};
  ASSERT_TRUE(catalog.Add(wrong[0], 0));
  ++wrong.emplace_back(NextOf(catalog)).span.base_offset;
  --wrong.emplace_back(NextOf(catalog)).span.base_offset;
  ++wrong.emplace_back(NextOf(catalog)).chain;
  wrong.emplace_back(NextOf(catalog)).kind = ChainKind::kBackup;
  const Catalog before = catalog;
  for (const Extent& extent : wrong) EXPECT_FALSE(catalog.Add(extent, 1));
  EXPECT_EQ(catalog, before);
}

TEST(Trailer, EveryFlippedByteOfAnObjectIsFound) {
  const Slice batch = RecordBuilder({}).Add({.value = "v"}).Build();
  ExtentBuilder builder({}, {});
  builder.Add({{batch}, 1, batch.size()}, {});
  std::string object(Flatten(builder.Finish({})).text());
  const auto check = [&]() -> Status {
    const Bytes bytes = AsBytes(object);
    KRONIKA_ASSIGN(const auto place, DecodeFooter(bytes.last(kFooterBytes), {}, bytes.size()));
    KRONIKA_ASSIGN(
        const auto trailer,
        DecodeTrailer(bytes.subspan(place.trailer_position, place.trailer_bytes), place));
    EXPECT_EQ(trailer.extent, builder.extent());
    return CheckRemoteChunk(trailer, 0, bytes.first(place.trailer_position));
  };
  EXPECT_TRUE(check());
  for (char& byte : object) {
    byte ^= 1;
    EXPECT_FALSE(check()) << &byte - object.data();
    byte ^= 1;
  }
}

TEST(ExtentName, OnlyItsOwnFormIsTaken) {
  const ExtentName name{1, 20, Generation{3}, 0xab, 4};
  const std::string text = "0000000001-00000000000000000020-4-3-00000000000000ab";
  EXPECT_EQ(ExtentName::Parse("a/b/" + text), name);
  for (const std::string& other :
       {text + ".bak", text.substr(1), std::string("1-20-4-3-ab"), text + "/"})
    EXPECT_FALSE(ExtentName::Parse(other)) << other;
}

TEST(DownloadCache, MoreReadersThanRoomTakeTurns) {
  SeededRng rng(1);
  SimScheduler scheduler(rng);
  SimLoop loop(scheduler);
  FakeBucket bucket{loop, rng};
  bucket.objects["k"] = {std::string(200'000, 'x')};
  FakeObjectStore store(bucket, loop);
  DownloadCache cache(loop, store, 250'000, [](const Error&) {});
  std::vector<int> served, refused;
  for (int i = 0; i < 20; ++i) {
    cache.Get({{"k", static_cast<std::uint64_t>(i)}, 100'000, [](Slice bytes) { return bytes; }},
              [&, i](const auto& part) {
                (part ? served : refused).push_back(i);
                EXPECT_LE(cache.bytes(), 250'000u);
              });
  }
  scheduler.RunFor(500ms);
  EXPECT_EQ(served.size(), 2u);
  cache.MarkPassed({"k", 1});
  scheduler.RunFor(500ms);
  EXPECT_EQ(served.back(), 2);
  scheduler.RunFor(DownloadCache::kQueuedMax);
  EXPECT_EQ(served.size() + refused.size(), 20u);
  EXPECT_LT(std::ranges::max(served), refused.at(0));
}

}  // namespace kronika::wal::parts_test
