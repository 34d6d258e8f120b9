// The bytes of the scrubber's calls and of its record.
#include "broker/scrub/messages.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/bytes.h"
#include "broker/scrub/scrub_record.h"

namespace kronika::broker {
namespace {

template <class Message, class Decode>
void ExpectWholeOrRefused(const Message& message, Decode decode) {
  const std::string bytes = EncodePayload(message);
  EXPECT_EQ(decode(AsBytes(bytes)).value(), message);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode(AsBytes(bytes).first(size))) << size;
  EXPECT_FALSE(decode(AsBytes(bytes + "x")));
}

TEST(ScrubMessages, AreReadWholeOrRefused) {
  ExpectWholeOrRefused(DigestQuestion{{Uuid{{1}}, 2}, {3, 4}, 5, 6, 7},
                       DecodePayload<DigestQuestion>);
  ExpectWholeOrRefused(DigestAnswer{{1, 2, 3, 4, 5, 10}, 6, 7, 8, 9}, DecodePayload<DigestAnswer>);
  ExpectWholeOrRefused(DigestAnswer{}, DecodePayload<DigestAnswer>);
  ExpectWholeOrRefused(
      CheckReport{true, 1, 2, 3, {{Finding::Kind::kRepaired, "t", 4, BrokerId{5}, 6, "why"}}, 7},
      DecodePayload<CheckReport>);
}

TEST(ScrubMessages, ImpossibleOffsetsAreRefused) {
  for (const DigestQuestion& question :
       {DigestQuestion{{}, {-1, 4}}, DigestQuestion{{}, {5, 4}}, DigestQuestion{{}, {1, 4}, 3}})
    EXPECT_FALSE(DecodePayload<DigestQuestion>(AsBytes(EncodePayload(question))));
}

TEST(ScrubMessages, AFullReportKeepsTheGravestFindings) {
  CheckReport report;
  for (std::size_t i = 0; i < CheckReport::kFindingsMax; ++i)
    report.Add({.kind = Finding::Kind::kNotCompared});
  report.Add({.kind = Finding::Kind::kDiffers});
  EXPECT_EQ(report.findings.size(), CheckReport::kFindingsMax);
  EXPECT_EQ(report.findings_left_out, 1U);
  EXPECT_EQ(std::ranges::count(report.findings, Finding::Kind::kDiffers, &Finding::kind), 1);
}

TEST(ScrubRecord, HasTheBytesOfTheFormatPage) {
  const ScrubRecord record{1,
                           2,
                           GroupId{3},
                           {GroupId{9}},
                           {{GroupId{4}, {Incarnation{5}, {BrokerId{6}, Incarnation{7}}, 8}}}};
  LeWriter out;
  out.Int<std::uint8_t>(1).Int(1L).Int(2L).Int<std::uint8_t>(1).Int(3).Int(1).Int(9);
  const std::string bytes = out.Int(4).Int(5L).Int(6).Int(7L).Int(8L).Take();
  EXPECT_EQ(Encode(record), bytes);
  EXPECT_EQ(DecodeScrubRecord(AsBytes(bytes)).value(), record);
  EXPECT_FALSE(DecodeScrubRecord(AsBytes(bytes).first(bytes.size() - 1)));
}

}  // namespace
}  // namespace kronika::broker
