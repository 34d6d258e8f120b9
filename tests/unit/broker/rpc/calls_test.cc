// The released bytes of calls between brokers, which may never change.
#include "broker/rpc/calls.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "broker/controller/testimony.h"
#include "broker/coordinator/share/share_payloads.h"
#include "broker/coordinator/transaction/peer_payloads.h"
#include "broker/rpc/operations.h"
#include "broker/rpc/peer_calls.h"
#include "broker/scrub/messages.h"

namespace kronika::broker::calls_test {
namespace {

constexpr Uuid kId{{0xab}};
constexpr std::string_view kIdHex = "ab000000000000000000000000000000";

// In `hex`, spaces separate the fields and {id} stands for kId.
std::string FromHex(std::string_view hex) {
  const std::string digits = fmt::format(fmt::runtime(hex), fmt::arg("id", kIdHex));
  std::string out;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (digits[i] == ' ') continue;
    out += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
    ++i;
  }
  return out;
}

template <class T>
void ExpectBytes(const T& value, std::string_view hex) {
  SCOPED_TRACE(hex);
  const std::string bytes = FromHex(hex);
  EXPECT_EQ(EncodePayload(value), bytes);
  EXPECT_EQ(EncodePayload(DecodePayload<T>(AsBytes(bytes)).value()), bytes);
  EXPECT_FALSE(DecodePayload<T>(AsBytes(bytes).first(bytes.size() - 1)));
  EXPECT_FALSE(DecodePayload<T>(AsBytes(bytes + "xyz")));
}

template <class T>
std::string ErrorOf(std::string_view hex) {
  const auto decoded = DecodePayload<T>(AsBytes(FromHex(hex)));
  return decoded ? "" : decoded.error().text;
}

TEST(ReleasedBytes, Topics) {
  const metadata::TopicRequest topic{.name = "t",
                                     .partitions = 2,
                                     .assignment = {{BrokerId{3}}},
                                     .configs = {{"a", "b"}, {"c", std::nullopt}}};
  ExpectBytes(op::CreateTopics::Request{{topic}, true},
              "01 01000000 0100000074 02000000 ffffffff 01000000 01000000 03000000 "
              "02000000 0100000061 01 0100000062 0100000063 00 00000000");
  op::DeleteTopics::Request deletion{{"t", kId, Term{7}}};
  ExpectBytes(deletion, "01000000 0100000074 {id} 0700000000000000");
  deletion[0].intent = metadata::DeleteIntent::kUndoAs;
  deletion[0].new_name = "u";
  ExpectBytes(deletion, "01000000 0100000074 {id} 0700000000000000 04 0100000075");
  ExpectBytes(op::TopicResults{{"t", kId, 2, 3,
                                metadata::Refusal{metadata::RefusalCode::kTopicExists, "x"}}},
              "01000000 0100000074 {id} 02000000 03000000 01 01 0100000078");
}

TEST(ReleasedBytes, ReassignmentsAndConfigs) {
  ExpectBytes(op::MovePartitions::Request{{{"t", 1, std::vector{BrokerId{2}}}, {"t", 4}}, false},
              "00 02000000 0100000074 01000000 01 01000000 02000000 0100000074 04000000 00");
  const metadata::ConfigChange change{"a", metadata::ConfigOperation::kAppend, "b"};
  ExpectBytes(
      op::AlterConfigs::Request{{{metadata::ConfigScope::kBroker, "1", {change}, false}}, true},
      "01 01000000 01 0100000031 00 01000000 02 0100000061 01 0100000062");
  ExpectBytes(
      op::Refusals{std::nullopt, metadata::Refusal{metadata::RefusalCode::kUnknownTopic, "x"}},
      "02000000 00 01 02 0100000078");
}

TEST(ReleasedBytes, CallersAndAccess) {
  ExpectBytes(ForCaller{{"p", "a", true}, CallKind::kChangeAccess, Slice::CopyOf("x")},
              "0100000070 0100000061 01 1c000000 0100000078");
  const metadata::AclFilter filter{.type = metadata::ResourceType{2},
                                   .pattern = metadata::PatternType{3},
                                   .name = "t",
                                   .host = "h",
                                   .operation = metadata::Operation{4}};
  ExpectBytes(op::ChangeAccess::Request{filter},
              "01000000 01 02 03 04 01 01 0100000074 00 00000000 01 0100000068");
  ExpectBytes(op::ChangeAccess::Response(1), "05000000 01000000 00 00000000");
  // Records and ACLs are in the bytes of the metadata log.
  const metadata::Acl acl{.name = "t", .principal = "User:a"};
  EXPECT_EQ(EncodePayload(op::ChangeAccess::Request{metadata::AclAdded{acl}}),
            FromHex("01000000 00") +
                LeWriter().Blob(metadata::EncodeRecords({metadata::AclAdded{acl}})).Take());
  EXPECT_EQ(
      EncodePayload(op::ChangeAccess::Response{{.removed = {acl}}}),
      FromHex("05000000 01000000 00 01000000") + LeWriter().Blob(metadata::EncodeAcl(acl)).Take());
}

TEST(ReleasedBytes, TheClusterAndItsBrokers) {
  ExpectBytes(Index{9}, "0900000000000000");
  ExpectBytes(op::RaiseVersion::Request{5, true}, "05000000 01");
  ExpectBytes(Quorum{{1}, {2}, {3}, {{{4}, true, false, {5}, 6}}},
              "01000000 0200000000000000 0300000000000000 01000000 04000000 01 00 0500000000000000 "
              "0600000000000000");
  ExpectBytes(AdditionRequest{{4}, kId}, "04000000 {id}");
  ExpectBytes(AdditionOutcome{kId, true}, "{id} 01");
  ExpectBytes(ReplacementRequest{{4}, kId, 2}, "04000000 {id} 02000000");
  ExpectBytes(StateRequest{{4}, metadata::StateChange::kDecommission, 3}, "04000000 02 03000000");
  ExpectBytes(BrokerId{4}, "04000000");
  ExpectBytes(op::AllocateProducerIds::Response{1, 2}, "0100000000000000 02000000");
  ExpectBytes(op::ReplaceReplica::Request{{1}, {{2}, {3}}}, "01000000 02000000 0300000000000000");
}

TEST(ReleasedBytes, CallsToAnyBroker) {
  ExpectBytes(LiveBrokers{{1}, {BrokerId{2}}}, "0100000000000000 01000000 02000000");
  ExpectBytes(std::vector{BrokerId{2}}, "01000000 02000000");
  ExpectBytes(std::vector{GroupId{2}}, "01000000 02000000");
  ExpectBytes(std::vector{PartitionId{kId, 2}}, "01000000 {id} 02000000");
  ExpectBytes(std::vector<std::int64_t>{-1}, "01000000 ffffffffffffffff");
  ExpectBytes(std::vector{TransferAnswer::kNotLeader}, "01000000 02");
}

TEST(ReleasedBytes, UnknownCodesAndFalseCountsAreRefused) {
  EXPECT_EQ(ErrorOf<op::Refusals>("01000000 01 ff 00000000"),
            "malformed inter-broker message: an unknown refusal");
  EXPECT_EQ(ErrorOf<op::Refusals>("ffffffff"), "malformed inter-broker message: refusals");
  EXPECT_EQ(ErrorOf<op::AlterConfigs::Request>("00 01000000 ff 00000000 00 00000000"),
            "malformed inter-broker message: an unknown change of configs");
  EXPECT_EQ(ErrorOf<std::vector<TransferAnswer>>("01000000 04"),
            "malformed inter-broker message: transfers");
}

TEST(ReleasedBytes, Scrubbing) {
  ExpectBytes(DigestQuestion{{kId, 2}, {3, 4}, 5, 6, 7},
              "{id} 02000000 0300000000000000 0400000000000000 0500000000000000 0600000000000000 "
              "0700000000000000");
  const std::string bounds =
      "0100000000000000 0200000000000000 0300000000000000 0400000000000000 0500000000000000 "
      "0600000000000000 ";
  ExpectBytes(DigestAnswer{{1, 2, 3, 4, 5, 6}, 7, 8, std::nullopt, 9},
              bounds + "0700000000000000 0800000000000000 0900000000000000 00 0000000000000000");
  ExpectBytes(RangeQuestion{{kId, 2}, {3, 4}}, "{id} 02000000 0300000000000000 0400000000000000");
  ExpectBytes(RangeAnswer{{Slice::CopyOf("t"), 7, {1, 2, 3, 4, 5, 6}}},
              bounds + "0700000000000000 0100000074");
  ExpectBytes(CheckQuestion{2, true, "t", 3}, "0200000000000000 01 0100000074 0300000000000000");
  ExpectBytes(
      CheckReport{true, 1, 2, 3, {{Finding::Kind::kRepaired, "t", 4, BrokerId{5}, 6, "a"}}, 7},
      "01 0100000000000000 0200000000000000 0300000000000000 0700000000000000 01000000 02 "
      "0100000074 04000000 05000000 0600000000000000 0100000061");
}

TEST(ReleasedBytes, TransactionsSharesAndTestimonies) {
  ConfirmPayload confirm{.transactional_id = "a"};
  confirm.call.kind = PartitionsCall::Kind::kAddByLeader;
  confirm.call.producer = {2, 3};
  confirm.call.partitions.Add({kId, 5}, "t", Index{4});
  ExpectBytes(confirm,
              "0100000061 0200000000000000 0300 01 0400000000000000 01000000 {id} 0100000074 "
              "01000000 05000000");
  ExpectBytes(MarkersPayload{1, 2, {3, 4, 5, true, false}, {{{kId, 6}, 7}}},
              "0100000000000000 0200000000000000 0300000000000000 0400 05000000 01 00 01000000 "
              "{id} 06000000 07000000");
  ExpectBytes(ShareQuestion{"a", {{{kId, 2}, {3, 4}, 5}}},
              "0100000061 01000000 {id} 02000000 03000000 0400000000000000 0500000000000000");
  EXPECT_EQ(EncodePayload(ShareQuestion{"a", {}, true}), FromHex("0100000061 00000000 01"));
  ExpectBytes(
      Testimony{1, {{.broker = BrokerId{3}, .directory = kId, .replaced = true}}, {GroupId{4}}},
      "0100000000000000 01000000 03000000 {id} 02 01000000 04000000");
}

TEST(ReleasedBytes, KindsOfPeerCalls) {
  const auto kinds = std::apply(
      [](auto... each) { return std::vector{std::to_underlying(decltype(each)::kKind)...}; },
      rpc::All{});
  EXPECT_EQ(kinds, (std::vector<std::uint32_t>{7,  10, 11, 12, 13, 21, 22, 25, 40, 41, 42,
                                               43, 44, 45, 46, 72, 50, 51, 52, 53, 59, 60,
                                               61, 70, 81, 80, 82, 71, 92, 96, 97, 98}));
}

}  // namespace
}  // namespace kronika::broker::calls_test
