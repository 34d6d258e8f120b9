// What object_store.h promises, for the fake and a real store alike. The real ones are started by
// tests/clients/tiering/test_bucket.py, which names them in the environment.
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/fake/fake_object_store.h"
#include "base/objects/s3_store.h"
#include "tests/unit/base/world.h"

namespace kronika {
namespace {

std::string TestSetting(const std::string& key) {
  const char* const value = std::getenv(("KRONIKA_TEST_STORAGE_" + key).c_str());
  return value != nullptr ? value : "";
}

class ObjectStoreContract : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (GetParam() == "Fake") {
      store_ = std::make_unique<FakeObjectStore>(bucket_, world_.loop());
      return;
    }
    const std::string url = TestSetting("URL") + '/' + RandomLettersAndDigits(8);
    store_ = std::make_unique<S3Store>(
        world_.loop(), S3Options{.location = S3Location::Parse(url).value(),
                                 .endpoint = TestSetting("ENDPOINT"),
                                 .region = TestSetting("REGION"),
                                 .credentials_file = TestSetting("CREDENTIALS_FILE")});
  }

  void Put(const std::string& key, const Slices& body = {Slice::CopyOf("0123456789")}) {
    const auto put =
        world_.Await<void>([&](auto done) { store_->Put(key, body, std::move(done)); });
    ASSERT_TRUE(put) << put.error().Describe();
  }
  // The bytes, or the name of the error's code.
  std::string Get(const std::string& key, ByteRange range) {
    const auto got =
        world_.Await<Slice>([&](auto done) { store_->Get(key, range, std::move(done)); });
    return std::string(got ? got->text() : Name(got.error().code));
  }
  Status Delete(const std::string& key) {
    return world_.Await<void>([&](auto done) { store_->Delete(key, std::move(done)); });
  }
  // "a:10 b:10 ", then "..." if more follow.
  std::string List(const ListRequest& request) {
    const auto page =
        world_.Await<ObjectPage>([&](auto done) { store_->List(request, std::move(done)); });
    if (!page) return page.error().Describe();
    std::string out;
    for (const auto& [key, bytes] : page->objects) out += key + ':' + std::to_string(bytes) + ' ';
    return page->truncated ? out + "..." : out;
  }

  SimWorld simulated_;
  AsioWorld real_;
  World& world_ = GetParam() == "Fake" ? static_cast<World&>(simulated_) : real_;
  FakeBucket bucket_{.loop = simulated_.loop(), .rng = simulated_.rng()};
  std::unique_ptr<ObjectStore> store_;
};

TEST_P(ObjectStoreContract, GivesAnyRangeOfABodyOfManySlices) {
  const std::string bytes = RandomBytes(3'000'001);
  const Slice all = Slice::CopyOf(bytes);
  Put("A-z_0/9.x", {all.Sub(0, 7), Slice(), all.Sub(7, 2'999'993), all.Sub(3'000'000, 1)});
  for (const ByteRange range : {ByteRange{0, 3'000'001}, {0, 1}, {5, 1'500'000}, {3'000'000, 1}})
    EXPECT_TRUE(Get("A-z_0/9.x", range) == bytes.substr(range.position, range.bytes));
}

TEST_P(ObjectStoreContract, ARangeBeyondTheEndIsCorruption) {
  Put("a");
  for (const ByteRange range : {ByteRange{0, 11}, {9, 2}, {10, 1}, {500, 1}})
    EXPECT_EQ(Get("a", range), "corruption") << range.position;
}

TEST_P(ObjectStoreContract, AnObjectMayBeEmpty) {
  Put("a", {});
  EXPECT_EQ(List({}), "a:0 ");
  EXPECT_EQ(Get("a", {0, 1}), "corruption");
}

TEST_P(ObjectStoreContract, ADeletedObjectIsGoneAndMayBeDeletedAgain) {
  Put("a/b/c");
  EXPECT_TRUE(Delete("a/b/c"));
  EXPECT_TRUE(Delete("a/b/c"));
  EXPECT_EQ(Get("a/b/c", {0, 1}), "not found");
  EXPECT_EQ(List({}), "");
  EXPECT_EQ(List({.prefix = "a/b/"}), "");
}

TEST_P(ObjectStoreContract, ListsByPrefixInPages) {
  for (const char* key : {"t/2/a", "t/10/a", "t/1/b", "t/1/a", "u"}) Put(key);
  EXPECT_EQ(List({.prefix = "t/1/"}), "t/1/a:10 t/1/b:10 ");
  EXPECT_EQ(List({.prefix = "t/1"}), "t/1/a:10 t/1/b:10 t/10/a:10 ");
  EXPECT_EQ(List({.prefix = "none/"}), "");
  EXPECT_EQ(List({.keys_max = 1}), "t/1/a:10 ...");
  EXPECT_EQ(List({.start_after = "t/1/a", .keys_max = 2}), "t/1/b:10 t/10/a:10 ...");
  EXPECT_EQ(List({.start_after = "t/10/a"}), "t/2/a:10 u:10 ");
  EXPECT_EQ(List({.prefix = "t/", .start_after = "t/1/gone"}), "t/10/a:10 t/2/a:10 ");
  EXPECT_EQ(List({.start_after = "u"}), "");
}

TEST_P(ObjectStoreContract, ListsInTheOrderOfBytes) {
  for (const char* key : {"a0", "a/b", "a.b", "a-b", "B"}) Put(key, {});
  EXPECT_EQ(List({}), "B:0 a-b:0 a.b:0 a/b:0 a0:0 ");
}

TEST_P(ObjectStoreContract, CompletesAndCountsManyCallsAtOnce) {
  Put("a");
  int right = 0;
  for (std::uint64_t i = 0; i < 50; ++i) {
    store_->Get("a", {i % 10, 1}, [&right, i](const Result<Slice>& got) {
      right += got && got->text() == std::to_string(i % 10);
    });
  }
  ASSERT_TRUE(world_.RunUntil([&] { return right == 50; }));
  Get("none", {0, 1});
  EXPECT_EQ(store_->counts(ObjectCall::kGet).requests, 51U);
  EXPECT_EQ(store_->counts(ObjectCall::kGet).failures, 1U);
  EXPECT_EQ(store_->counts(ObjectCall::kGet).bytes, 50U);
  EXPECT_EQ(store_->counts(ObjectCall::kPut).bytes, 10U);
}

TEST_P(ObjectStoreContract, CompletesNothingOnceDestroyed) {
  store_->Delete("a", [](const Status&) { ADD_FAILURE(); });
  store_.reset();
  bool later = false;
  world_.loop().RunAfter(std::chrono::milliseconds(20), [&] { later = true; });
  EXPECT_TRUE(world_.RunUntil([&] { return later; }));
}

INSTANTIATE_TEST_SUITE_P(, ObjectStoreContract,
                         testing::Values(TestSetting("ENDPOINT").empty() ? "Fake" : "Real"),
                         [](const auto& kind) { return kind.param; });

}  // namespace
}  // namespace kronika
