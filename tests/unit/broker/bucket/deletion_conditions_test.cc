// Safety rules S4 and S5: conditions that each, alone, keep a broker from deleting objects.
#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "broker/bucket/folder_sweeper.h"
#include "broker/bucket/owner_watch.h"
#include "tests/unit/broker/bucket/misbehaving_store.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "wal/remote/object_names.h"

namespace kronika::broker::deletion_conditions_test {

using namespace std::chrono_literals;
using metadata::OwnerMark;

constexpr Uuid kOwn{{1}};
constexpr Uuid kOrigin{{2}};

// A broker of a cluster that has claimed the objects of another one. The test edits its image.
struct BucketConditions : testing::Test {
  BucketConditions() {
    image->cluster = kOwn;
    image->format_version = metadata::kFormatVersion;
    image->ownership = {{{1, 10, 7}}, image->generation, {{kOrigin, {1, 2, 7}}}};
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  FakeBucket bucket{loop, rng};
  MisbehavingStore store{bucket};
  FakeGate gate{loop};
  std::shared_ptr<metadata::Image> image = std::make_shared<metadata::Image>();
  Status caught_up;
  bool is_controller = false;
  BucketEnvironment environment{.loop = loop,
                                .log = NullLog(),
                                .rng = rng,
                                .store = &store,
                                .interval = 1s,
                                .grace = 20s,
                                .image = [this] { return image; },
                                .catch_up = [this](Done<void> done) { done(caught_up); },
                                .is_controller = [this] { return is_controller; },
                                .commit = [](const BucketEnvironment::Decide&, Done<Index>) {},
                                .gate = gate};
};

struct OwnerConditions : BucketConditions {
  void SetUp() override { Settle(); }

  OwnerMark& own() { return image->ownership.marks.back(); }
  // As the controller would, once a second.
  void WriteMarks(int count) {
    for (int i = 0; i < count; ++i) {
      bucket.objects.erase(MarkKey(kOwn, own()));
      ++own().sequence;
      bucket.objects[MarkKey(kOwn, own())];
      bucket.objects[MarkKey(kOrigin, image->ownership.claimed.at(kOrigin))];
      scheduler.RunFor(1s);
    }
  }
  void Settle() {
    WriteMarks(25);
    EXPECT_TRUE(owner.MayDelete(kOwn) && owner.MayDelete(kOrigin));
  }
  void ExpectANewGrace(const Uuid& cluster) {
    EXPECT_FALSE(owner.MayDelete(cluster));
    WriteMarks(15);
    EXPECT_FALSE(owner.MayDelete(cluster));
    Settle();
  }

  OwnerWatch owner{environment};
};

TEST_F(OwnerConditions, TheImageCountsBeforeTheNextListing) {
  image->ownership.claimed.clear();
  EXPECT_FALSE(owner.MayDelete(kOrigin));
  ++image->generation.value;
  EXPECT_FALSE(owner.MayDelete(kOwn));
  --image->generation.value;
  own().sequence = 0;
  EXPECT_FALSE(owner.MayUpload());
  EXPECT_TRUE(owner.NeedsClaim());
}

// `storage claim` takes only the second for a sign of a wrong storage_url.
TEST_F(OwnerConditions, MarksThatAreNotWrittenYetDifferFromMarksThatAreElsewhere) {
  bucket.objects.clear();
  const metadata::Ownership marked = std::exchange(image->ownership, {});
  scheduler.RunFor(3s);
  EXPECT_TRUE(!owner.FindsMarks() && owner.AwaitsFirstMarks());
  image->ownership = marked;
  scheduler.RunFor(3s);
  EXPECT_TRUE(!owner.FindsMarks() && !owner.AwaitsFirstMarks());
}

TEST_F(OwnerConditions, TheMarksCountAsFoundBetweenAClaimAndItsFirstMark) {
  image->ownership.marks = {{2, kSettledSequence, 8}};
  scheduler.RunFor(1s);
  EXPECT_TRUE(owner.FindsMarks() && !owner.MayUpload());
  scheduler.RunFor(20s);
  EXPECT_FALSE(owner.FindsMarks());
}

TEST_F(OwnerConditions, EachClaimBeginsANewGrace) {
  ++own().claim;
  ExpectANewGrace(kOwn);
  ++image->ownership.claimed.at(kOrigin).claim;
  ExpectANewGrace(kOrigin);
  environment.grace = 3s;
  ++own().claim;
  WriteMarks(6);
  EXPECT_FALSE(owner.MayDelete(kOwn)) << "the former owner may still go by its last listing";
}

TEST_F(OwnerConditions, AMarkThatTheImageLacksStopsDeletingBeforeAndAfterItIsJudged) {
  for (const OwnerMark& mark : {OwnerMark{2, 1, 7}, OwnerMark{1, 999, 7}}) {
    bucket.objects[MarkKey(kOwn, mark)];
    caught_up = Fail(ErrorCode::kTimedOut, "no controller");
    WriteMarks(2);
    EXPECT_FALSE(owner.MayDelete(kOwn));
    caught_up = {};
    WriteMarks(2);
    EXPECT_EQ(owner.IsOlderCopy(), true);
    EXPECT_FALSE(owner.MayUpload());
    bucket.objects.erase(MarkKey(kOwn, mark));
    ExpectANewGrace(kOwn);
  }
}

TEST_F(OwnerConditions, ABucketWithoutTheMarksStopsDeletingAtOnce) {
  bucket.objects.clear();
  scheduler.RunFor(2s);
  EXPECT_FALSE(owner.MayDelete(kOwn));
}

TEST_F(OwnerConditions, AfterAnOutageSeveralNewMarksAreNeeded) {
  store.denied_prefix = "";
  WriteMarks(10);
  store.denied_prefix.reset();
  WriteMarks(2);
  EXPECT_TRUE(owner.MayUpload());
  EXPECT_FALSE(owner.MayDelete(kOwn));
}

TEST_F(OwnerConditions, AClaimOnAnOriginHasToBeListedWithoutARival) {
  for (const OwnerMark& rival : {OwnerMark{1, 2, 6}, OwnerMark{2, 2, 6}}) {
    bucket.objects[MarkKey(kOrigin, rival)];
    WriteMarks(2);
    bucket.objects.erase(MarkKey(kOrigin, rival));
    ExpectANewGrace(kOrigin);
  }
  store.denied_prefix = wal::ClusterPrefix(kOrigin);
  WriteMarks(10);
  EXPECT_FALSE(owner.MayDelete(kOrigin));
}

struct SweeperConditions : BucketConditions, BucketOwner {
  SweeperConditions() { is_controller = true; }

  bool MayUpload() const override { return true; }
  bool MayDropLocal() const override { return true; }
  bool MayDelete(const Uuid& cluster) const override {
    return cluster == kOwn ? owns_itself : owns_origin;
  }
  Duration grace() const override { return 1s; }

  void Release(int objects) {
    image->released.Set({kOrigin, Uuid{}}, image->applied);
    for (int i = 0; i < objects; ++i)
      bucket.objects[wal::TopicPrefix(kOrigin, {}) + std::to_string(i)];
  }
  std::size_t ObjectsLeft() {
    scheduler.RunFor(3s);
    return bucket.objects.size();
  }

  bool owns_itself = true;
  bool owns_origin = true;
  FolderSweeper sweeper{environment, *this};
};

TEST_F(SweeperConditions, NoRoundBeginsWithoutThem) {
  for (const bool has_folder : {false, true}) {
    if (has_folder) Release(1);
    for (bool* condition : {&is_controller, &owns_itself, &owns_origin}) {
      *condition = false;
      scheduler.RunFor(3s);
      *condition = true;
    }
  }
  EXPECT_EQ(store.counts(ObjectCall::kList).requests, 0U);
  EXPECT_EQ(ObjectsLeft(), 0U);
}

TEST_F(SweeperConditions, TheyAreCheckedBeforeEachDeletion) {
  for (bool* condition : {&is_controller, &owns_origin, &gate.is_open}) {
    Release(10);
    bucket.on_change = [condition](ObjectCall, const std::string&) { *condition = false; };
    EXPECT_EQ(ObjectsLeft(), 6U) << "four were under way";
    *condition = true;
  }
}

TEST_F(SweeperConditions, AListedKeyOutsideTheFolderStays) {
  Release(2);
  bucket.objects["other"];
  store.ignores_prefix = true;
  EXPECT_EQ(ObjectsLeft(), 1U);
}

TEST_F(SweeperConditions, SurveysStayUntilTheImageAndAListingShowNoTopic) {
  bucket.objects[wal::ClusterPrefix(kOrigin) + "surveys/1"];
  Release(0);
  EXPECT_EQ(ObjectsLeft(), 1U);
  image->released = {};
  store.denied_prefix = wal::ClusterPrefix(kOrigin) + "topics/";
  EXPECT_EQ(ObjectsLeft(), 1U);
  store.denied_prefix.reset();
  EXPECT_EQ(ObjectsLeft(), 0U);
}

}  // namespace kronika::broker::deletion_conditions_test
