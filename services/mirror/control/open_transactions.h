// Keeps a promotion from tearing a transaction that is open at the source (safety rule M12).
//
// A promotion is *partial* if this cluster goes on copying from the same source afterwards. The
// source can then still commit a transaction that the promotion has aborted, or that reaches a
// promoted topic later, and the other mirrors would copy their half of it.
#pragma once

#include "services/mirror/control/producers.h"

namespace kronika::mirror::control {

class PartialPromotionGuard {
 public:
  PartialPromotionGuard(const metadata::Image& image, const metadata::MirrorLink& link,
                        std::vector<metadata::TopicPtr> promoted, bool whole_link);

  // Lists the source's open transactions. kBusy: one has added a promoted topic, or its producer
  // has written to one before. Otherwise it returns the ids to wait for: their transaction is open
  // in another mirror since the first call, and may still add a promoted topic.
  Result<std::vector<std::string>> Check(Session& session, const client::ClusterInfo& source);

 private:
  Status RefuseWritersOfPromoted(Session& session, const client::ClusterInfo& source,
                                 const SourceTransactions& open) const;
  bool ReachesOtherMirror(const client::TransactionInfo& info) const;

  std::vector<metadata::TopicPtr> promoted_;
  std::set<std::string> promoted_names_;
  std::set<std::string> other_mirrors_;  // from the same source, by any link
  bool partial_ = false;
  std::optional<SourceTransactions> first_seen_;  // sorted by id
};

// For a switch, which aborts nothing. kBusy: `open` is not empty, or a mirror has an open one.
Status CheckNoTransactionIsOpen(const SourceTransactions& open,
                                const broker::MirrorLinkReport& copy);

}  // namespace kronika::mirror::control
