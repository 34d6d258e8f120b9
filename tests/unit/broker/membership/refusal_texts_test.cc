// Refusals have codes, and keep the words by which brokers of earlier releases know them.
#include "broker/membership/refusal_texts.h"

#include <gtest/gtest.h>

#include "metadata/image/directory_claim.h"
#include "raft/wire/peer_hello.h"

namespace kronika::broker::refusal_texts_test {
namespace {

using raft::Refusal;
using raft::RefusalCode;

constexpr BrokerId kSelf{4};

Uuid Directory() {
  return Uuid::Parse("HI4pIycbRie2gC4wvORQ_w").value();
}

Refusal OverTheWire(const Refusal& refusal) {
  const auto hello = raft::DecodeHello(Slice::CopyOf(raft::EncodeHello({}, {}, refusal)));
  return WithCode(hello.value().refusal.value(), kSelf);
}

Refusal OfAnEarlierRelease(std::string text) {
  return OverTheWire({{ErrorCode::kFenced, std::move(text)}, RefusalCode::kUnsaid});
}

TEST(RefusalTexts, TheWordsOfTheReleasesStay) {
  EXPECT_EQ(RecoveredAs(Generation{12}, Directory(), "and so on").error.text,
            "the cluster was recovered as generation 12, says directory HI4pIycbRie2gC4wvORQ_w, "
            "and so on");
  EXPECT_EQ(RecoveredFromACopy("why").error.text,
            "a recovery was made from another data directory: why");
  EXPECT_EQ(metadata::DecommissionedText(kSelf),
            "broker 4 was decommissioned: switch it off. Its id is not used again");
}

TEST(RefusalTexts, ATextWithoutACodeMeansTheSame) {
  for (const Refusal& refusal :
       {RecoveredAs(Generation{12}, Directory(), "and so on"), RecoveredFromACopy("why"),
        Refusal({ErrorCode::kFenced, metadata::DecommissionedText(kSelf)},
                RefusalCode::kDecommissioned),
        Refusal({ErrorCode::kFenced, metadata::DecommissionedText(BrokerId{5})})}) {
    EXPECT_EQ(OverTheWire(refusal), refusal);
    EXPECT_EQ(OfAnEarlierRelease(refusal.error.text), refusal);
  }
}

TEST(RefusalTexts, ACodeCountsWhateverTheTextSays) {
  Refusal refusal = RecoveredAs(Generation{12}, Directory(), "");
  refusal.error.text = "in other words";
  EXPECT_EQ(OverTheWire(refusal), refusal);
  EXPECT_EQ(OverTheWire(Error{ErrorCode::kFenced, metadata::DecommissionedText(kSelf)}).code,
            RefusalCode::kOther);
  EXPECT_EQ(OverTheWire({refusal.error, RefusalCode{99}}).code, RefusalCode::kOther);
}

}  // namespace
}  // namespace kronika::broker::refusal_texts_test
