// See share_writer.h.
#include "broker/share/share_writer.h"

namespace kronika::broker {
namespace {

constexpr Duration kProposeAgain = std::chrono::milliseconds(10);
constexpr std::size_t kShareEntryBytes = 32 << 10;  // the change that passes it is the last one

std::size_t EncodedBytesMax(const ShareChange& change) {
  constexpr std::size_t kFieldsBytes = 32;  // of a change, and of an outcome
  return change.group.size() + (kFieldsBytes * (1 + change.outcomes.size()));
}

}  // namespace

ShareWriter::~ShareWriter() {
  scope_.End();
  for (auto& [index, done] : std::exchange(await_commit_, {}))
    done(KafkaError::kNotLeaderOrFollower);
  for (auto& done : std::exchange(await_proposal_, {})) done(KafkaError::kNotLeaderOrFollower);
}

void ShareWriter::Add(ShareChange change) {
  unproposed_.push_back(std::move(change));
  FlushSoon();
}

void ShareWriter::FlushSoon() {
  if (!std::exchange(flush_due_, true)) scope_.Post([this] { Flush(); });
}

void ShareWriter::AwaitCommit(ShareDone done) {
  await_proposal_.push_back(std::move(done));
  FlushSoon();
}

void ShareWriter::Flush() {
  // Without room, further changes stay where they are, and merge there.
  if (!blocked_ || ProposeAll()) {
    collect_();
    blocked_ = !ProposeAll();
  }
  if (blocked_) {
    scope_.RunAfter(kProposeAgain, [this] { Flush(); });
    return;
  }
  flush_due_ = false;
  for (auto& done : std::exchange(await_proposal_, {}))
    await_commit_.emplace_back(last_proposed_, std::move(done));
  OnApplied();
}

bool ShareWriter::ProposeAll() {
  while (!unproposed_.empty()) {
    std::vector<ShareChange> changes;
    for (std::size_t bytes = 0; bytes < kShareEntryBytes && !unproposed_.empty();) {
      bytes += EncodedBytesMax(changes.emplace_back(std::move(unproposed_.front())));
      unproposed_.pop_front();
    }
    const auto index = host_.Propose(Slice::CopyOf(EncodeShareEntry(changes)));
    if (!index) {
      unproposed_.insert(unproposed_.begin(), std::move_iterator(changes.begin()),
                         std::move_iterator(changes.end()));
      return false;
    }
    last_proposed_ = *index;
  }
  return true;
}

void ShareWriter::OnApplied() {
  while (!await_commit_.empty() && await_commit_.front().first <= host_.applied()) {
    ShareDone done = std::move(await_commit_.front().second);
    await_commit_.pop_front();
    done(KafkaError::kNone);
  }
}

}  // namespace kronika::broker
