// Safety rule S5: clusters of one broker each, with real images, over one fake bucket.
#include <gtest/gtest.h>

#include <set>

#include "base/fake/fake_object_store.h"
#include "base/fake/sim_loop.h"
#include "broker/bucket/claim.h"
#include "broker/bucket/folder_sweeper.h"
#include "broker/bucket/owner_watch.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "wal/remote/object_names.h"

namespace kronika::broker::owner_test {
namespace {

using namespace std::chrono_literals;
using metadata::ImagePtr;

constexpr Uuid kFirst{{1}};
constexpr Uuid kSecond{{2}};
constexpr Uuid kOrders{{3}};
constexpr Uuid kPayments{{4}};
constexpr Duration kGrace = 20s;
constexpr Duration kLong = 3 * kGrace;

ImagePtr With(const ImagePtr& image, const metadata::Records& records) {
  return metadata::Apply(*image, image->applied + 1, records).value();
}

ImagePtr Founded(const Uuid& cluster) {
  return With(metadata::FoundingImage(cluster, {{.broker = BrokerId{1}}}),
              {metadata::FormatVersionSet{metadata::kFormatVersion}});
}

// Notes the most deleted keys that one listing passes over, as in a versioned bucket.
struct VersionedStore final : ObjectStore {
  explicit VersionedStore(ObjectStore& store) : inner(store) {}

  void Put(std::string key, Slices body, Done<void> done) override {
    inner.Put(std::move(key), std::move(body), std::move(done));
  }
  void Get(std::string key, ByteRange range, Done<Slice> done) override {
    inner.Get(std::move(key), range, std::move(done));
  }
  void List(ListRequest request, Done<ObjectPage> done) override {
    const auto first = deleted.upper_bound(std::max(request.prefix, request.start_after));
    passed_max =
        std::max(passed_max, std::distance(first, deleted.upper_bound(request.prefix + '~')));
    inner.List(std::move(request), std::move(done));
  }
  void Delete(std::string key, Done<void> done) override {
    if (key == locked) return done(Fail(ErrorCode::kDenied, "the object is locked"));
    deleted.insert(key);
    inner.Delete(std::move(key), std::move(done));
  }
  const std::string& location() const override { return inner.location(); }
  ObjectCallCounts counts(ObjectCall call) const override { return inner.counts(call); }

  ObjectStore& inner;
  std::string locked;  // a key that cannot be deleted
  std::set<std::string> deleted;
  std::ptrdiff_t passed_max = 0;
};

struct Node {
  Node(FakeBucket& bucket, ImagePtr first)
      : image(std::move(first)),
        store(bucket, bucket.loop),
        gate(bucket.loop),
        environment{bucket.loop,
                    NullLog(),
                    bucket.rng,
                    &versioned,
                    1s,
                    kGrace,
                    [this] { return image; },
                    [this](Done<void> done) {
                      if (!has_controller) return done(Fail(ErrorCode::kTimedOut, "no controller"));
                      if (follows) image = follows->image;
                      done({});
                    },
                    [this] { return follows == nullptr; },
                    [this](const BucketEnvironment::Decide& decide, Done<Index> done) {
                      const auto records = decide(*image);
                      if (!records || !commits) return done(Fail(ErrorCode::kUnavailable, "lost"));
                      image = With(image, *records);
                      done(image->applied);
                    },
                    gate,
                    [this] { lease = owner.Lease(); }} {}

  void Claim(BucketClaim::Options options = {}, bool granted = true) {
    auto commit = [this](const metadata::BucketClaimed& record, Done<void> done) {
      image = With(image, {record});
      done({});
    };
    claim.Run(options, commit,
              [granted](const Status& claimed) { EXPECT_EQ(claimed.has_value(), granted); });
  }
  void Create(const Uuid& topic, std::vector<metadata::TopicFolder> origins = {}) {
    const metadata::PartitionPlaced placed{image->next_group,
                                           {{BrokerId{1}, metadata::kPlacedHere}}};
    image = With(image, {metadata::TopicCreated{.name = topic.ToString(),
                                                .topic = topic,
                                                .partitions = {placed},
                                                .origins = std::move(origins)}});
  }
  void Delete(const Uuid& topic) { image = With(image, {metadata::TopicDeleted{topic}}); }
  std::string May() const {
    if (owner.MayDelete(image->cluster)) return "delete";
    return owner.MayUpload() ? "upload" : "nothing";
  }

  ImagePtr image;
  const Node* follows = nullptr;  // its image moves only when it catches up
  bool commits = true;
  bool has_controller = true;
  FakeObjectStore store;
  VersionedStore versioned{store};
  FakeGate gate;
  BucketEnvironment environment;
  OwnerWatch owner{environment};
  FolderSweeper sweeper{environment, owner};
  BucketClaim claim{environment};
  // As in a shard, but renewed by listings alone.
  OwnerLease lease;
  LeasedOwner leased{environment.loop, lease, environment.image, kGrace};
};

struct BucketOwnerTest : testing::Test {
  BucketOwnerTest() { scheduler.RunFor(kLong + 500ms); }

  void Fill(const std::string& prefix, int objects) {
    for (int i = 0; i < objects; ++i) bucket.objects[prefix + std::to_string(i)];
  }
  std::ptrdiff_t Count(const std::string& prefix) const {
    return std::ranges::count_if(
        bucket.objects, [&](const auto& object) { return object.first.starts_with(prefix); });
  }
  bool Ever(const Node& node, const std::string& may, Duration within = kLong) {
    return scheduler.RunUntilTrue([&] { return node.May() == may; }, within);
  }
  bool LeaseEverExceedsWatch(const Node& node) {
    const auto exceeds = [&] {
      return (node.leased.MayUpload() && !node.owner.MayUpload()) ||
             (node.leased.MayDelete(kFirst) && !node.owner.MayDelete(kFirst));
    };
    return exceeds() || scheduler.RunUntilTrue(exceeds, kLong);
  }
  ImagePtr OlderState() {
    ImagePtr then = first->image;
    scheduler.RunFor(5s);
    return then;
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  FakeBucket bucket{loop, rng};
  std::unique_ptr<Node> first = std::make_unique<Node>(bucket, Founded(kFirst));
  const std::string orders = wal::TopicPrefix(kFirst, kOrders);
};

TEST_F(BucketOwnerTest, ANewClusterUploadsAtOnceAndDeletesAfterTheGrace) {
  Node second(bucket, Founded(kSecond));
  EXPECT_TRUE(Ever(second, "upload", 500ms));
  EXPECT_FALSE(Ever(second, "delete", kGrace - 1s));
  EXPECT_TRUE(Ever(second, "delete", 4s));
  EXPECT_EQ(first->May(), "delete");
  EXPECT_LE(Count(wal::ClusterPrefix(kFirst)), 4);
}

TEST_F(BucketOwnerTest, ACopyWritesOneMarkAndNobodyDeletesUntilAClaim) {
  Node copy(bucket, OlderState());
  EXPECT_FALSE(Ever(copy, "upload"));
  EXPECT_EQ(copy.store.counts(ObjectCall::kPut).requests, 1U);
  EXPECT_EQ(copy.store.counts(ObjectCall::kDelete).requests, 0U);
  EXPECT_FALSE(Ever(*first, "delete"));
  EXPECT_EQ(first->May(), "upload");
  first->Claim();
  EXPECT_FALSE(Ever(*first, "delete", kGrace));
  EXPECT_TRUE(Ever(*first, "delete"));
  Node restarted(bucket, copy.image);
  EXPECT_FALSE(Ever(restarted, "upload"));
  EXPECT_EQ(restarted.store.counts(ObjectCall::kPut).requests, 0U);
  EXPECT_EQ(first->May(), "delete");
}

TEST_F(BucketOwnerTest, ALeaseEndsWithTheListingThatShowsACopy) {
  EXPECT_TRUE(first->leased.MayDelete(kFirst));
  EXPECT_FALSE(first->leased.MayDelete(kSecond));
  const Node copy(bucket, OlderState());
  EXPECT_FALSE(LeaseEverExceedsWatch(*first));
  EXPECT_TRUE(first->leased.MayUpload());
  EXPECT_FALSE(first->leased.MayDelete(kFirst));
}

TEST_F(BucketOwnerTest, ALeaseEndsWhenNoNewMarksAreListed) {
  first->commits = false;
  EXPECT_FALSE(LeaseEverExceedsWatch(*first));
  EXPECT_FALSE(first->leased.MayDelete(kFirst));
}

TEST_F(BucketOwnerTest, ALeaseThatIsNotRenewedEndsWithItsListing) {
  first->environment.on_listed = [] {};
  scheduler.RunFor(7s);
  EXPECT_TRUE(first->leased.MayUpload());
  scheduler.RunFor(1001ms);  // three intervals and a slow listing have passed
  EXPECT_FALSE(first->leased.MayUpload());
  EXPECT_FALSE(first->leased.MayDelete(kFirst));
}

TEST_F(BucketOwnerTest, ALeaseIsVoidUnderAnotherClaimOrGeneration) {
  const auto allows_after = [&](const auto& change) {
    auto changed = std::make_shared<metadata::Image>(*first->image);
    change(*changed);
    const LeasedOwner owner(loop, first->lease, [changed] { return changed; }, kGrace);
    return owner.MayUpload() || owner.MayDelete(kFirst);
  };
  EXPECT_TRUE(allows_after([](metadata::Image&) {}));
  EXPECT_FALSE(allows_after([](metadata::Image& image) { ++image.generation.value; }));
  EXPECT_FALSE(allows_after([](metadata::Image& image) { ++image.ownership.marks.back().claim; }));
  EXPECT_FALSE(
      allows_after([](metadata::Image& image) { image.ownership.marks.back().sequence = 0; }));
}

TEST_F(BucketOwnerTest, ACopyOfTheNewestStateDoesNotOvertakeARunningOriginal) {
  Node copy(bucket, first->image);
  EXPECT_FALSE(Ever(copy, "delete"));
  EXPECT_EQ(copy.May(), "nothing");
  EXPECT_EQ(first->May(), "upload");
}

TEST_F(BucketOwnerTest, NoListingPassesOverAllDeletedMarks) {
  scheduler.RunFor(2500s);
  first->Claim();
  scheduler.RunFor(kLong);
  EXPECT_EQ(first->May(), "delete");
  EXPECT_GT(first->versioned.deleted.size(), 2000U);
  EXPECT_LE(first->versioned.passed_max, 1000);
}

TEST_F(BucketOwnerTest, TheMarkOfACopyThatNeverYieldedCountsUntilAClaim) {
  bucket.objects[MarkKey(kFirst, {0, NewestMark(first->image->ownership).sequence - 2, 7})];
  ASSERT_TRUE(Ever(*first, "upload"));
  EXPECT_FALSE(scheduler.RunUntilTrue([&] { return !first->owner.NeedsClaim(); }, kLong));
  first = std::make_unique<Node>(bucket, first->image);
  EXPECT_FALSE(Ever(*first, "delete"));
  EXPECT_EQ(first->May(), "upload");
  first->Claim();
  EXPECT_TRUE(Ever(*first, "delete"));
}

TEST_F(BucketOwnerTest, MarksFarBehindTheNewestAreStillFound) {
  scheduler.RunFor(1200s);
  const std::string own = MarkKey(kFirst, {0, 5, NewestMark(first->image->ownership).nonce});
  bucket.objects[own];
  EXPECT_FALSE(Ever(*first, "upload"));
  EXPECT_FALSE(bucket.objects.contains(own));
  bucket.objects[MarkKey(kFirst, {0, 5, 7})];
  EXPECT_TRUE(Ever(*first, "upload", 6s));
  EXPECT_FALSE(Ever(*first, "delete"));
}

TEST_F(BucketOwnerTest, AMarkThatCannotBeDeletedHidesNoOlderOne) {
  first->versioned.locked = MarkKey(kFirst, {0, 1005, NewestMark(first->image->ownership).nonce});
  scheduler.RunFor(1200s);
  ASSERT_TRUE(bucket.objects.contains(first->versioned.locked));
  ASSERT_EQ(first->May(), "delete");
  bucket.objects[MarkKey(kFirst, {0, 5, 7})];
  EXPECT_TRUE(Ever(*first, "upload", 10s));
}

TEST_F(BucketOwnerTest, AClaimByTheCopyStopsTheOriginal) {
  Node copy(bucket, OlderState());
  scheduler.RunFor(5s);
  copy.Claim();
  EXPECT_TRUE(Ever(copy, "delete"));
  EXPECT_EQ(first->May(), "nothing");
}

TEST_F(BucketOwnerTest, CopiesThatStartTogetherBothStop) {
  const ImagePtr disks = std::exchange(first, nullptr)->image;
  bucket.faults.listing_lag = 200ms;
  Node one(bucket, disks);
  Node other(bucket, disks);
  scheduler.RunFor(kLong);
  EXPECT_EQ(one.May(), "nothing");
  EXPECT_EQ(other.May(), "nothing");
}

TEST_F(BucketOwnerTest, AControllerWithAnotherBucketWritesNothingThere) {
  FakeBucket other{loop, rng};
  Node wrong(other, first->image);
  EXPECT_FALSE(Ever(wrong, "upload"));
  EXPECT_FALSE(wrong.owner.MayDropLocal());
  EXPECT_TRUE(other.objects.empty());
}

TEST_F(BucketOwnerTest, AnOldCopyOfTheBucketIsAnotherPlaceUntilItIsClaimed) {
  FakeBucket old = bucket;
  scheduler.RunFor(5s);
  Node moved(old, first->image);
  EXPECT_FALSE(Ever(moved, "upload"));
  moved.Claim({}, /*granted=*/false);
  EXPECT_FALSE(Ever(moved, "upload"));
  moved.Claim({.without_marks = true});
  EXPECT_TRUE(Ever(moved, "delete"));
}

TEST_F(BucketOwnerTest, AClaimWhoseMarkWasNotWrittenIsRepeatedOnlyInTheSamePlace) {
  const metadata::OwnerMark unwritten{1, kSettledSequence, 7};
  first->image = With(first->image, {metadata::BucketClaimed{unwritten, {}}});
  FakeBucket other = bucket;
  other.objects.clear();
  Node mistyped(other, first->image);
  mistyped.Claim({}, /*granted=*/false);
  EXPECT_FALSE(Ever(mistyped, "upload"));
  EXPECT_EQ(first->May(), "nothing");
  first->Claim();
  EXPECT_TRUE(Ever(*first, "delete"));
}

TEST_F(BucketOwnerTest, AnOutageAddsNothingToTheMetadataAndHealsByItself) {
  bucket.faults.lost_request = 1;
  const Index before = first->image->applied;
  scheduler.RunFor(10min);
  EXPECT_EQ(first->May(), "nothing");
  EXPECT_TRUE(first->owner.MayDropLocal());
  EXPECT_EQ(first->image->applied, before);
  bucket.faults = {};
  EXPECT_TRUE(Ever(*first, "upload", 4s));
  EXPECT_TRUE(Ever(*first, "delete", 5s));
}

TEST_F(BucketOwnerTest, AFailedCommitLeavesNoMark) {
  first->commits = false;
  scheduler.RunFor(kLong);
  EXPECT_EQ(first->May(), "upload") << "its newest mark is not fresh";
  first->commits = true;
  EXPECT_TRUE(Ever(*first, "delete"));
}

TEST_F(BucketOwnerTest, ALaggingImageOnlyDelays) {
  Node follower(bucket, OlderState());
  follower.follows = first.get();
  EXPECT_TRUE(Ever(follower, "delete"));
}

TEST_F(BucketOwnerTest, RestartsAndAFaultyStoreCauseNoDispute) {
  bucket.faults = {.delay_max = 3s, .listing_lag = 4s, .lost_request = 0.2, .lost_answer = 0.2};
  for (int life = 0; life < 500; ++life) {
    first = std::make_unique<Node>(bucket, first->image);
    ASSERT_FALSE(scheduler.RunUntilTrue([&] { return first->owner.NeedsClaim(); },
                                        1s * static_cast<int>(rng.Below(30))));
  }
  EXPECT_EQ(first->image->ownership.marks.size(), 64U);
  bucket.faults = {.listing_lag = 15s};
  EXPECT_TRUE(Ever(*first, "delete", 3 * kLong));
}

TEST_F(BucketOwnerTest, ARecoveredClusterDeletesOnlyAfterAClaim) {
  auto next = std::make_shared<metadata::Image>(*first->image);
  next->generation = Generation{2};
  first->image = next;
  EXPECT_FALSE(Ever(*first, "delete"));
  EXPECT_EQ(first->May(), "upload");
  first->Claim();
  EXPECT_TRUE(Ever(*first, "delete"));
}

TEST_F(BucketOwnerTest, ADeletedTopicsFolderIsEmptiedAfterTheGraceAndForgotten) {
  first->Create(kOrders);
  Fill(orders, 2'500);
  Fill(wal::TopicPrefix(kFirst, kPayments), 3);
  first->Delete(kOrders);
  scheduler.RunFor(kGrace);
  EXPECT_EQ(Count(orders), 2'500);
  bucket.faults.lost_request = 0.01;
  EXPECT_TRUE(scheduler.RunUntilTrue([&] { return first->image->released.empty(); }, kLong));
  EXPECT_EQ(Count(orders), 0);
  EXPECT_EQ(Count(wal::TopicPrefix(kFirst, kPayments)), 3);
}

TEST_F(BucketOwnerTest, NoFolderIsEmptiedWhileTheGateRefuses) {
  first->Create(kOrders);
  Fill(orders, 3);
  first->Delete(kOrders);
  first->gate.is_open = false;
  scheduler.RunFor(kLong);
  EXPECT_EQ(Count(orders), 3);
  first->gate.is_open = true;
  scheduler.RunFor(5s);
  EXPECT_EQ(Count(orders), 0);
}

TEST_F(BucketOwnerTest, AnOlderCopyKnowsItFromItsFirstListingUntilAClaim) {
  Node copy(bucket, OlderState());
  EXPECT_FALSE(scheduler.RunUntilTrue([&] { return copy.owner.IsOlderCopy() == false; }, kLong));
  EXPECT_EQ(first->owner.IsOlderCopy(), false);
  EXPECT_EQ(Node(bucket, copy.image).owner.IsOlderCopy(), true) << "after a restart";
  copy.Claim();
  scheduler.RunFor(5s);
  EXPECT_EQ(copy.owner.IsOlderCopy(), false);
}

TEST_F(BucketOwnerTest, AForeignMarkThatWasSeenOnceOutlastsAnOutage) {
  Node copy(bucket, OlderState());
  copy.has_controller = false;
  scheduler.RunFor(1s);
  bucket.faults.lost_request = 1;
  scheduler.RunFor(kLong);
  EXPECT_FALSE(copy.owner.IsOlderCopy().has_value());
  copy.image = first->image;
  EXPECT_EQ(copy.owner.IsOlderCopy(), false) << "it had merely lagged";
}

TEST_F(BucketOwnerTest, ASilentStoreKeepsAStartingBrokerInDoubtOnlyForSeconds) {
  bucket.faults.lost_request = 1;
  const Node restarted(bucket, first->image);
  scheduler.RunFor(9s);
  EXPECT_FALSE(restarted.owner.IsOlderCopy().has_value());
  EXPECT_EQ(restarted.owner.LastingProblem(), "");
  scheduler.RunFor(2s);
  EXPECT_EQ(restarted.owner.IsOlderCopy(), false);
  EXPECT_NE(restarted.owner.LastingProblem(), "");
}

TEST_F(BucketOwnerTest, ARehearsedRestoreDeletesNothingOfItsSource) {
  const std::string surveys = wal::ClusterPrefix(kFirst) + "surveys/";
  Fill(orders, 5);
  Fill(surveys, 2);
  Node restored(bucket, Founded(kSecond));
  restored.Create(kPayments, {{kFirst, kOrders}});
  restored.Claim({.own_only = true});
  scheduler.RunFor(kLong);
  EXPECT_FALSE(restored.owner.MayDelete(kFirst));
  restored.Delete(kPayments);
  restored.Claim();
  scheduler.RunFor(kLong);
  EXPECT_EQ(Count(orders) + Count(surveys), 7);
  EXPECT_EQ(first->May(), "delete");
  restored.Create(kOrders, {{kFirst, kOrders}});
  restored.Claim();
  EXPECT_TRUE(Ever(*first, "nothing", 2s));
  restored.Delete(kOrders);
  scheduler.RunFor(kLong);
  EXPECT_EQ(Count(orders) + Count(surveys), 0);
  EXPECT_TRUE(restored.image->ownership.claimed.empty());
}

TEST_F(BucketOwnerTest, AnOriginWithOtherTopicsKeepsItsSurveys) {
  const std::string surveys = wal::ClusterPrefix(kFirst) + "surveys/";
  Fill(wal::TopicPrefix(kFirst, kPayments), 3);
  Fill(surveys, 2);
  Node restored(bucket, Founded(kSecond));
  restored.Create(kPayments, {{kFirst, kOrders}});
  restored.Claim();
  scheduler.RunFor(kLong);
  restored.Delete(kPayments);
  scheduler.RunFor(kLong);
  EXPECT_TRUE(restored.image->ownership.claimed.empty());
  EXPECT_EQ(Count(wal::TopicPrefix(kFirst, kPayments)) + Count(surveys), 5);
}

TEST_F(BucketOwnerTest, TheSourceCanClaimItsObjectsBack) {
  Node restored(bucket, Founded(kSecond));
  restored.Create(kPayments, {{kFirst, kOrders}});
  restored.Claim();
  scheduler.RunFor(kLong);
  EXPECT_TRUE(restored.owner.MayDelete(kFirst));
  first->Claim();
  EXPECT_TRUE(Ever(*first, "delete"));
  EXPECT_FALSE(restored.owner.MayDelete(kFirst));
  EXPECT_EQ(restored.May(), "delete");
}

}  // namespace
}  // namespace kronika::broker::owner_test
