#include "metadata/store/state_machine.h"

#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/steps.h"
#include "metadata/store/change_steps.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {

StateMachine::StateMachine(const Environment& environment, const std::optional<StoredImage>& stored,
                           ImagePtr initial)
    : loop_(environment.loop),
      kv_(environment.kv),
      log_(environment.log),
      image_(stored ? stored->image : std::move(initial)),
      checkpointed_(stored ? stored->image : nullptr),
      carried_out_(stored ? stored->carried_out : std::nullopt) {
  KRONIKA_CHECK(image_ != nullptr);
}

StateMachine::~StateMachine() {
  Stop();
}

Result<std::optional<StoredImage>> StateMachine::Load(const Kv& kv) {
  KRONIKA_ASSIGN(auto pairs, kv.Scan(kStorePrefix));
  if (pairs.empty()) return std::nullopt;
  KRONIKA_ASSIGN(auto image, LoadImage(pairs));
  KRONIKA_ASSIGN(auto replica, kv.Get(ReplicaKey()));
  KRONIKA_ASSIGN(auto carried_out, kv.Get(CarriedOutKey()));
  StoredImage out{.image = std::move(image), .replica = replica.value_or("")};
  if (carried_out) out.carried_out = DecodeIndex(AsBytes(*carried_out));
  return out;
}

void StateMachine::Apply(const raft::Entry& entry) {
  // A group whose own record is older than an adopted install begins below the image.
  if (failed_ || entry.index <= image_->applied) return;
  KRONIKA_CHECK(entry.index == image_->applied + 1, "entries come in order");
  if (entry.type == raft::EntryType::kData) ApplyRecords(entry);
  if (failed_) return;
  if (image_->applied != entry.index) image_ = WithApplied(*image_, entry.index);
}

void StateMachine::ApplyRecords(const raft::Entry& entry) {
  auto records = DecodeRecords(entry.payload.bytes());
  Result<ImagePtr> next = records ? metadata::Apply(*image_, entry.index, *records)
                                  : Result<ImagePtr>(std::unexpected(records.error()));
  if (!next && next.error().code == ErrorCode::kUnsupported) {
    failed_ = true;
    log_.Error("metadata: cannot apply log entry {}: {}", entry.index.value,
               next.error().Describe());
    if (on_failure_) on_failure_(next.error());
    return;
  }
  Status outcome;
  if (next) {
    if (on_records_) on_records_(*image_, *records);
    Publish(*next);
  } else {
    log_.Warn("metadata: ignoring invalid log entry {}: {}; the metadata is unchanged",
              entry.index.value, next.error().Describe());
    outcome = std::unexpected(std::move(next).error());
  }
  if (on_outcome_) on_outcome_(entry, outcome);
}

void StateMachine::Publish(const ImagePtr& next) {
  const ImagePtr before = std::exchange(image_, next);
  const Delta delta = Diff(*before, *next);
  for (auto* observer : observers_) observer->OnImage(next, delta);
}

void StateMachine::OnStatus(const raft::NodeStatus& status) {
  if (on_status_) on_status_(status);
}

void StateMachine::OnAdvance(const raft::NodeStatus&) {}

void StateMachine::Checkpoint(raft::CheckpointPoint point, Done<KvBatch> done) {
  before_checkpoint_ = {checkpointed_, carried_out_};
  if (failed_ || point.applied != image_->applied) {
    return loop_.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable,
                "the metadata in memory is not at the checkpoint's log index",
                "metadata checkpoint"));
    });
  }
  // An install that appends have overtaken is never adopted.
  if (staged_ && staged_->image->applied <= image_->applied) staged_.reset();
  KvBatch batch;
  batch.Put(ReplicaKey(), std::move(point.replica));
  // No checkpoint begins while something is still to be carried out.
  batch.Delete(CarriedOutKey());
  ChangeSteps steps(checkpointed_ ? *checkpointed_ : Image{}, *image_, batch);
  carried_out_.reset();
  checkpointed_ = image_;
  NextStep step = [steps = std::move(steps), batch = std::move(batch),
                   done = std::move(done)]() mutable {
    if (!steps.AddSome(batch)) return false;
    done(std::move(batch));
    return true;
  };
  loop_.Post([&loop = loop_, step = std::move(step)]() mutable {
    RunInSteps(loop, "a checkpoint of the metadata", std::move(step));
  });
}

void StateMachine::CheckpointFailed() {
  std::tie(checkpointed_, carried_out_) = before_checkpoint_;
}

}  // namespace kronika::metadata
