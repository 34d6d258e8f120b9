// Where brokers look for each other before the metadata log says so, and what is told of this one.
#include "cmd/daemon/peer_addresses.h"

#include <gtest/gtest.h>

namespace kronika::cmd {
namespace {

config::Options NodeFile(const std::string& more) {
  const auto options = config::Load(
      {.yaml = "node_id: 2\ndata_dir: /d\nallow_insecure: true\n" + more, .environment = {}});
  EXPECT_TRUE(options) << options.error().Describe();
  return options.value_or(config::Options{});
}

metadata::Identity Founder() {
  metadata::Identity out{.broker = BrokerId{2}};
  for (int id : {1, 2, 3}) {
    const std::string host = "host" + std::to_string(id);
    out.voters.push_back({.broker = BrokerId{id}, .peer = {.host = host, .port = 9192}});
  }
  return out;
}

std::string Told(const std::string& more, const metadata::Identity& identity = Founder()) {
  const auto address = OwnPeerAddress(NodeFile(more), identity);
  return address ? address->Describe() : address.error().Describe();
}

TEST(PeerAddresses, OthersAreToldWhereThisBrokerIs) {
  EXPECT_EQ("host2:9192", Told("peer_listener: 0.0.0.0:9192\n"));
  EXPECT_EQ("host2:9292", Told("peer_listener: 0.0.0.0:9292\n"))
      << "it listens at another port now";
  EXPECT_EQ("10.0.0.7:9192", Told("peer_listener: 10.0.0.7:9192\n"));
  EXPECT_EQ("host4:1", Told("peer_listener: 0.0.0.0:9192\ncluster_peers: 2@host4:1\n"));
  EXPECT_NE(std::string::npos,
            Told("peer_listener: 0.0.0.0:9192\n", {}).find("add 2@HOST:PORT to cluster_peers"));
}

// The founding text does not know a broker that is new in the cluster.
TEST(PeerAddresses, ANewBrokerIsWhereClientsFindIt) {
  const std::string listens = "peer_listener: 0.0.0.0:9192\nlisteners: PLAINTEXT://0.0.0.0:9092\n";
  EXPECT_EQ("host4:9192", Told(listens + "advertised_listeners: PLAINTEXT://host4:9092\n", {}));
  EXPECT_NE(std::string::npos,
            Told(listens + "advertised_listeners: PLAINTEXT://127.0.0.1:9092\n", {})
                .find("add 2@HOST:PORT to cluster_peers"));
}

TEST(PeerAddresses, TheNodeFileAddsToTheFoundingText) {
  const auto known =
      PeerAddressesOf(NodeFile("cluster_peers: 3@host9:5,2@host2:9192\n"), Founder());
  ASSERT_EQ(3U, known.size()) << "never this broker itself";
  EXPECT_EQ("host1:9192", known[0].address.Describe());
  EXPECT_EQ("host3:9192", known[1].address.Describe());
  EXPECT_EQ("host9:5", known[2].address.Describe());
  EXPECT_EQ(raft::AddressFrom::kFounding, known[1].from);
  EXPECT_EQ(raft::AddressFrom::kNodeFile, known[2].from);
}

TEST(PeerAddresses, WhoeverCannotBeReachedIsToldWhatToSay) {
  const auto why = WhyOutOfReach(NodeFile(""), Founder());
  ASSERT_TRUE(why);
  EXPECT_NE(std::string::npos, why->find("set 'peer_listener: 0.0.0.0:9192'"));
  EXPECT_FALSE(WhyOutOfReach(NodeFile("peer_listener: 0.0.0.0:9192\n"), Founder()));
  EXPECT_FALSE(WhyOutOfReach(NodeFile("cluster_peers: 2@host2:7\n"), Founder()))
      << "another program takes them there";
  metadata::Identity alone = Founder();
  std::erase_if(alone.voters, [](const auto& voter) { return voter.broker != BrokerId{2}; });
  EXPECT_FALSE(WhyOutOfReach(NodeFile(""), alone));
}

}  // namespace
}  // namespace kronika::cmd
