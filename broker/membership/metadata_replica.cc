#include "broker/membership/metadata_replica.h"

#include <utility>

#include "metadata/controller/moves.h"

namespace kronika::broker {
namespace {

// Until the founding is applied, the rights mode is the founding text's.
metadata::ImagePtr WithFoundingRights(const metadata::ImagePtr& image,
                                      const metadata::Identity& identity) {
  if (image->format_version != 0) return image;
  auto out = std::make_shared<metadata::Image>(*image);
  out->rights = identity.access.rights;
  return out;
}

}  // namespace

MetadataReplica::MetadataReplica(Environment environment,
                                 std::optional<metadata::StoredImage> stored)
    : environment_(std::move(environment)) {
  // Who joins begins with nothing at all: the log's own founding record then makes the image that
  // founders began with.
  const bool joins = environment_.founders.empty();
  const auto initial = joins ? std::make_shared<const metadata::Image>()
                             : metadata::FoundingImage(environment_.cluster, environment_.founders);
  if (stored) stored->image = WithFoundingRights(stored->image, environment_.identity);
  waiting_machine_ = std::make_unique<metadata::StateMachine>(
      environment_.machine, std::move(stored), WithFoundingRights(initial, environment_.identity));
  machine_ = waiting_machine_.get();
}

void MetadataReplica::AddGroup(raft::GroupSpec spec) {
  environment_.on_group(
      &environment_.groups.AddGroup(std::move(spec), std::move(waiting_machine_)));
}

void MetadataReplica::Start(std::optional<raft::GroupSpec> stored) {
  if (stored) return AddGroup(std::move(*stored));
  began_empty_ = true;
  if (environment_.founders.empty()) return;  // it joins an existing cluster
  const raft::ReplicaId self{environment_.self, Incarnation{}};
  const raft::Membership founders = machine_->image()->metadata_group.FoundingMembership();
  founding_ = raft::GroupSpec{.id = kMetadataGroup,
                              .self = self,
                              .created = raft::Created{.self = self, .membership = founders}};
  founding_->recovered.start.membership = founders;
}

void MetadataReplica::AskBeforeVoting() {
  // The log reaches further than the image: voters may have changed since.
  auto others = [this] {
    const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
    std::vector<BrokerId> out = metadata::BrokersOf(
        metadata ? metadata->status().membership.voters : machine_->image()->metadata_group.voters);
    std::erase(out, environment_.self);
    return out;
  };
  auto may_vote = [this] {
    environment_.groups.holds().ReleaseVotes();
    if (auto spec = std::exchange(founding_, std::nullopt)) AddGroup(std::move(*spec));
    admission_.reset();
  };
  admission_ = std::make_unique<Admission>(
      Admission::Environment{environment_.machine.loop, environment_.groups, std::move(others),
                             std::move(may_vote), founding_ ? environment_.on_refused : nullptr});
  admission_->Start();
}

void MetadataReplica::JoinAs(raft::ReplicaId replica) {
  environment_.groups.holds().ReleaseVotes();
  AddGroup({.id = kMetadataGroup, .self = replica, .created = raft::Created{.self = replica}});
}

void MetadataReplica::Stop() {
  admission_.reset();
  environment_.groups.Halt();
  raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  if (!metadata) return;
  environment_.on_group(nullptr);
  machine_->Stop();
  stopped_machine_ = metadata->applied().ReleaseMachine();
  environment_.groups.CloseGroup(kMetadataGroup);
}

}  // namespace kronika::broker
