// The reports of the admin API in each of their forms: released lines, JSON, and peers' payloads.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "broker/api/json.h"
#include "broker/api/released_text.h"
#include "broker/api/status.h"
#include "broker/rpc/report_payload.h"

namespace kronika::broker::api {
namespace {

template <class T>
T Parsed(std::string_view text) {
  T out;
  const Status read = FromText(text, out);
  EXPECT_TRUE(read) << read.error().text;
  return out;
}

template <class T>
std::string WhyMalformed(std::string_view text) {
  T out;
  const Status read = FromText(text, out);
  return read ? "" : read.error().text;
}

// Each sample whose name begins with `kind` is printed as it was, and survives a trip to a peer.
template <class T>
void ExpectSamplesUnchanged(std::string_view kind) {
  int samples = 0;
  for (const auto& file : std::filesystem::directory_iterator("tests/clients/admin_api/released")) {
    const std::string name = file.path().filename();
    if (!name.starts_with(kind) || !name.ends_with(".txt")) continue;
    ++samples;
    std::ostringstream text;
    text << std::ifstream(file.path()).rdbuf();
    const T report = Parsed<T>(text.str());
    EXPECT_EQ(ToText(report), text.str()) << name;
    const auto sent = ReadPayload<T>(AsBytes(WritePayload(report)), "malformed");
    ASSERT_TRUE(sent) << name;
    EXPECT_EQ(ToJson(*sent), ToJson(report)) << name;
  }
  EXPECT_GT(samples, 0) << kind;
}

TEST(AdminReports, ReleasedLinesAreReadAndPrintedWithoutChange) {
  ExpectSamplesUnchanged<Addition>("addition");
  ExpectSamplesUnchanged<BalancePlan>("balance");
  ExpectSamplesUnchanged<Brokers>("brokers");
  ExpectSamplesUnchanged<StopVerdict>("can-stop");
  ExpectSamplesUnchanged<ReplicaCheck>("check");
  ExpectSamplesUnchanged<Founding>("founding");
  ExpectSamplesUnchanged<ClaimLosses>("losses");
  ExpectSamplesUnchanged<StateSummary>("state");
  ExpectSamplesUnchanged<Storage>("storage");
}

TEST(AdminReports, MalformedLinesAreRefusedWithTheReason) {
  EXPECT_EQ(WhyMalformed<Brokers>(""), "is empty");
  EXPECT_EQ(WhyMalformed<Accepted>("ok"), "ends within a line");
  EXPECT_EQ(WhyMalformed<Storage>("cluster c 0\n"), "has no 'broker' line");
  EXPECT_EQ(WhyMalformed<ReplicaCheck>("check 1\ndone 1 1\n"),
            "has the unexpected line 'done 1 1'");
  EXPECT_EQ(WhyMalformed<ReplicaCheck>("check 1\ndamaged 1 -1 t 0 5 x\n"),
            "has the unexpected line 'damaged 1 -1 t 0 5 x'");
  EXPECT_EQ(WhyMalformed<StopVerdict>("<html>\n"), "does not say whether the broker can stop");
}

TEST(AdminReports, AnEarlierPeersStorageMayHaveSpacesInItsPath) {
  const std::string text = "file:///my bucket/a yes no 1 2 3 4 not yet\nstate 7 yes 5 0 ";
  const auto storage = FromPeerText(BrokerId{7}, text);
  ASSERT_TRUE(storage);
  EXPECT_EQ(storage->location, "file:///my bucket/a");
  EXPECT_EQ(storage->why_not, "not yet");
  EXPECT_EQ(ToPeerText(*storage), text);
}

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

TEST(AdminReports, TheStorageJsonHasTheDocumentedNames) {
  EXPECT_EQ(ToJson(Parsed<Storage>("cluster c 1\nmarked\norigin o 2 yes no not yet\nreleased p/\n"
                                   "broker 1 - - - - - - - it \"hangs\"\nbroker 12 s3://b yes no 3 "
                                   "4 5 6 \nstate 12 yes 7 -\n")),
            R"({"cluster":"c","released_count":1,"marked":true,"brokers":[{"broker":1,)"
            R"("location":null,"may_upload":null,"may_delete":null,"remote_bytes":null,)"
            R"("pending_bytes":null,"upload_lag_ms":null,"errors":null,"why_not":"it \"hangs\"",)"
            R"("uploads":null,"bucket_only_offsets":null,"lost_objects":null,"problem":null},)"
            R"({"broker":12,"location":"s3://b","may_upload":true,"may_delete":false,)"
            R"("remote_bytes":3,"pending_bytes":4,"upload_lag_ms":5,"errors":6,"why_not":null,)"
            R"("uploads":true,"bucket_only_offsets":7,"lost_objects":null,"problem":null}],)"
            R"("origins":[{"cluster":"o","folders":2,"claimed":true,"may_delete":false,)"
            R"("why_not":"not yet"}],"released":["p/"]})");
}

TEST(AdminReports, TheBalanceJsonHasTheDocumentedNames) {
  EXPECT_EQ(ToJson(Parsed<BalancePlan>(
                "mode full\nmoving 1\nplanned 2\npinned 0\nbytes_left 9\nfuture x\n"
                "broker 1 2 3 4 5 -\nmove - 0 1,2 3 9 rack moving\nobstacle no space\n")),
            R"({"mode":"full","waits":null,"moving":1,"planned":2,"pinned":0,"bytes_left":9,)"
            R"("seconds_left":null,"pinned_topic":null,"obstacles":["no space"],"brokers":[)"
            R"({"broker":1,"replicas":2,"learners":3,"preferred_leaders":4,"bytes":5,)"
            R"("disk_percent":null}],"moves":[{"topic":"-","partition":0,"from":[1,2],"to":[3],)"
            R"("bytes":9,"reason":"rack","state":"moving"}]})");
}

TEST(AdminReports, JsonIsValidUtf8) {
  EXPECT_EQ(ToJson(Accepted{{"a\xff"}}), R"({"notes":["a?"]})");
}

}  // namespace
}  // namespace kronika::broker::api
