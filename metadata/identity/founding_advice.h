// Advice on a founding text before a cluster is made from it, and the founding text of a running
// cluster.
//
// Pure; any thread. Source: safety rule A12; metadata/identity/identity.h has the text itself.
#pragma once

#include <string>
#include <vector>

#include "metadata/identity/identity.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

// One sentence each; none for a cluster that is as one would have it.
std::vector<std::string> AdviceOn(const FoundingText& text);

// Of a cluster that has two brokers, or keeps two.
std::string AdviceOnTwo();
// Of a cluster that keeps a single broker.
std::string AdviceOnOne();

// How a node file says that other brokers reach its broker.
struct PeerAddresses {
  BrokerId broker = kNoBroker;
  HostPort listens;
  HostPort advertised;
};

// kInvalidArgument: other brokers will not reach this one at the address of the text. `moves`: it
// may come back at another one (`format --replace`).
Status CheckReachable(const FoundingText& text, const PeerAddresses& node, bool moves);

// The text from which a broker of this cluster can be formatted anew with --replace, with the
// addresses and directories of now. kUnavailable: this image was not founded yet.
Result<FoundingText> FoundingTextOf(const Image& image);

}  // namespace kronika::metadata
