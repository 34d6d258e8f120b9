// The reports of the admin API as JSON, and as peers' payloads.
#include <gtest/gtest.h>

#include "broker/api/balance.h"
#include "broker/api/brokers.h"
#include "broker/api/json.h"
#include "broker/api/status.h"
#include "broker/rpc/report_payload.h"

namespace kronika::broker::api {
namespace {

struct EarlierLoad {
  BrokerId broker;

  static constexpr std::string_view kTypeName = "EarlierLoad";
  static void Members(auto& member, auto& self) { member("broker", self.broker, ""); }
};

TEST(AdminReports, PeersOfOtherReleasesReadTheMembersThatBothKnow) {
  const std::vector<BrokerLoad> later = {{.broker = BrokerId{1}, .bytes = 5}, {BrokerId{2}}};
  const auto earlier = ReadPayload<std::vector<EarlierLoad>>(AsBytes(WritePayload(later)), "bad");
  ASSERT_TRUE(earlier);
  EXPECT_EQ(earlier->at(1).broker, BrokerId{2});
  const auto back = ReadPayload<std::vector<BrokerLoad>>(AsBytes(WritePayload(*earlier)), "bad");
  ASSERT_TRUE(back);
  EXPECT_EQ(back->at(1).broker, BrokerId{2});
  EXPECT_EQ(back->at(0).bytes, 0U);
  const std::string whole = WritePayload(later);
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(ReadPayload<std::vector<BrokerLoad>>(AsBytes(whole.substr(0, size)), "bad"));
}

// The names are documented and tests outside rely on them.
TEST(AdminReports, StatusHasTheDocumentedNames) {
  BrokerStatus status;
  status.broker = {.id = BrokerId{1}, .version = "0.1.0", .state = "running"};
  status.peers = {{.id = BrokerId{2}, .connected = true, .last_beat_ms = 12}};
  status.groups = {{.id = GroupId{5},
                    .topic = "t",
                    .partition = 0,
                    .role = "leader",
                    .term = Term{3},
                    .leader = BrokerId{1},
                    .members = {{.id = BrokerId{1}, .isr = true}}}};
  status.consumer_groups = {{.id = "g",
                             .state = "Stable",
                             .protocol_type = "consumer",
                             .protocol = "range",
                             .generation = 4,
                             .members = 2,
                             .partitions = 6,
                             .partitions_known = 5,
                             .lag = 12,
                             .lag_max = 7,
                             .lag_age_ms = 900}};
  status.metadata_version = 2;
  status.moves = {{.topic = "t",
                   .partition = 0,
                   .adding = {BrokerId{4}},
                   .removing = {BrokerId{3}},
                   .entries_left = 17}};
  status.set_aside = {{.id = BrokerId{3},
                       .state = "leaving",
                       .replicas = 5,
                       .bytes = 77,
                       .stuck = 1,
                       .reasons = {"t-0: why"}}};
  status.catching_up = {{BrokerId{2}, 6, 900, 100, 9}};
  EXPECT_EQ(
      ToJson(status),
      R"({"broker":{"id":1,"uuid":"AAAAAAAAAAAAAAAAAAAAAA","cluster":"AAAAAAAAAAAAAAAAAAAAAA",)"
      R"("version":"0.1.0","state":"running"},"brokers":[],"controller":-1,"journal":{"io":"","commits":0,)"
      R"("bytes_written":0,"files":0,"files_free":0,"files_recycled":0,"bytes_unreleased":0},)"
      R"("checkpoints":{"completed":0,"given_up":0},"peers":[{"id":2,"connected":true,"last_beat_ms":12,)"
      R"("frames_in":0,"frames_out":0,"undecodable":0,"damaged":0,"misdirected":0,"not_yet":0,)"
      R"("address":"","problem":""}],"groups":[)"
      R"({"id":5,"topic":"t","partition":0,"role":"leader","term":3,"leader":1,"last":0,"commit":0,)"
      R"("applied":0,"durable":0,"members":[{"id":1,"incarnation":0,"match":0,"lag_ms":-1,)"
      R"("isr":true}]}],"generation":1,)"
      R"("metadata_version":2,"moves":[{"topic":"t","partition":0,"adding":[4],)"
      R"("removing":[3],"entries_left":17}],"consumer_groups":[{"id":"g","state":"Stable","protocol_type":"consumer",)"
      R"("protocol":"range","generation":4,"members":2,"partitions":6,"partitions_known":5,"lag":12,)"
      R"("lag_max":7,"lag_age_ms":900}],"set_aside":[{"id":3,"state":"leaving","leads":0,"replicas":5,)"
      R"("bytes":77,"stuck":1,"alone":0,"reasons":["t-0: why"]}],"catching_up":[{"broker":2,)"
      R"("partitions":6,"bytes_left":900,"bytes_per_second":100,"seconds_left":9}]})");
}

TEST(AdminReports, EveryMemberOfTheStatusCanBeAskedForAlone) {
  auto check = [](std::string_view name, const auto&, std::string_view) {
    EXPECT_TRUE(StatusQuery{.only = {std::string(name)}}.Check()) << name;
  };
  const BrokerStatus status;
  BrokerStatus::Members(check, status);
}

TEST(AdminReports, JsonIsValidUtf8) {
  EXPECT_EQ(ToJson(Accepted{{"a\xff"}}), R"({"notes":["a?"]})");
}

}  // namespace
}  // namespace kronika::broker::api
