// MetadataFilter: a transport that can withhold the metadata's entries from its broker. The broker
// still hears the controller and its partitions' leaders, but its image stands still. One thread.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "raft/wire/super_frame.h"
#include "raft/wire/transport.h"

namespace kronika::sim {

class MetadataFilter final : public raft::Transport {
 public:
  // `withholds` outlives the filter.
  MetadataFilter(BrokerId self, std::unique_ptr<raft::Transport> transport, const bool& withholds)
      : self_(self), transport_(std::move(transport)), withholds_(withholds) {}

  void SetHandlers(FrameHandler on_frame, PeerHandler on_peer) override {
    auto filter = [this, on_frame = std::move(on_frame)](BrokerId from, raft::Lane lane,
                                                         raft::Frame frame) mutable {
      if (withholds_) RemoveMetadata(from, frame);
      on_frame(from, lane, std::move(frame));
    };
    transport_->SetHandlers(std::move(filter), std::move(on_peer));
  }
  bool Send(BrokerId to, raft::Lane lane, raft::Frame frame) override {
    return transport_->Send(to, lane, std::move(frame));
  }
  void Reset(BrokerId peer, raft::LinkId link, raft::Lane lane) override {
    transport_->Reset(peer, link, lane);
  }

 private:
  void RemoveMetadata(BrokerId from, raft::Frame& frame) const {
    auto parts = raft::Decode(frame, from, self_);
    if (!parts) return;
    const auto is_append = [](const raft::GroupMessage& each) {
      return each.group == kMetadataGroup && each.message.type == raft::MessageType::kAppend;
    };
    const auto is_snapshot = [](const raft::InstallChunk& each) {
      return each.group == kMetadataGroup;
    };
    if (std::erase_if(parts->messages, is_append) +
            std::erase_if(parts->install_chunks, is_snapshot) >
        0)
      frame = raft::Encode(*parts);
  }

  const BrokerId self_;
  std::unique_ptr<raft::Transport> transport_;
  const bool& withholds_;
};

}  // namespace kronika::sim
