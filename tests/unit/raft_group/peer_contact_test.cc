// What is said of a peer that cannot be reached, where it is looked for, and how often people hear
// of it.
#include "raft/wire/peer_contact.h"

#include <gtest/gtest.h>

namespace kronika::raft {
namespace {

constexpr Instant At(std::chrono::seconds seconds) {
  return Instant{seconds};
}

TEST(PeerContact, EveryAddressHasItsTurn) {
  PeerContact contact;
  EXPECT_FALSE(contact.known());
  contact.Learn(AddressFrom::kFounding, "old:1");
  contact.Learn(AddressFrom::kCluster, "new:1");
  contact.Learn(AddressFrom::kNodeFile, "file:1");
  EXPECT_EQ("file:1", contact.AddressFor(0));
  EXPECT_EQ("new:1", contact.AddressFor(1));
  EXPECT_EQ("old:1", contact.AddressFor(2));
  EXPECT_EQ("file:1", contact.AddressFor(3));
  contact.Learn(AddressFrom::kNodeFile, "new:1");
  EXPECT_EQ("new:1", contact.AddressFor(0));
  EXPECT_EQ("old:1", contact.AddressFor(1)) << "the same address once";
}

TEST(PeerContact, TheProblemNamesEachAddress) {
  PeerContact contact;
  contact.Learn(AddressFrom::kCluster, "a:1");
  contact.Learn(AddressFrom::kFounding, "b:1");
  EXPECT_EQ("", contact.Describe().problem);
  EXPECT_EQ("a:1", contact.Describe().address);
  contact.Failed("b:1", "no route to it");
  contact.Failed("a:1", "connection refused");
  EXPECT_EQ("a:1: connection refused; b:1: no route to it", contact.Describe().problem);
  contact.Learn(AddressFrom::kCluster, "c:1");
  EXPECT_EQ("b:1: no route to it", contact.Describe().problem) << "of where it is not any more";
  contact.Reached("c:1");
  EXPECT_EQ("", contact.Describe().problem);
  EXPECT_EQ("c:1", contact.Describe().address);
}

TEST(PeerContact, PeopleHearOfItOnceAndThenRarely) {
  using std::chrono::seconds;
  PeerContact contact;
  contact.Learn(AddressFrom::kCluster, "a:1");
  contact.Failed("a:1", "connection refused");
  const Instant lost = At(seconds(100));
  EXPECT_FALSE(contact.Complaint(lost, At(seconds(103)))) << "it may only be starting";
  EXPECT_FALSE(contact.Recovered());
  EXPECT_EQ("a:1: connection refused", contact.Complaint(lost, At(seconds(105))));
  EXPECT_FALSE(contact.Complaint(lost, At(seconds(106))));
  EXPECT_FALSE(contact.Complaint(lost, At(seconds(600))));
  contact.Failed("a:1", "no route to it");
  EXPECT_EQ("a:1: no route to it", contact.Complaint(lost, At(seconds(601)))) << "another reason";
  EXPECT_FALSE(contact.Complaint(lost, At(seconds(1200))));
  EXPECT_TRUE(contact.Complaint(lost, At(seconds(1201))));
  EXPECT_TRUE(contact.Recovered());
  EXPECT_FALSE(contact.Recovered());
}

}  // namespace
}  // namespace kronika::raft
