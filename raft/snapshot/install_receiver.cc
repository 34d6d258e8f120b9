// See install_receiver.h.
#include "raft/snapshot/install_receiver.h"

#include <utility>

#include "base/queue.h"

namespace kronika::raft {
namespace {

InstallAnswer AnswerTo(const InstallChunk& chunk) {
  return {.group = chunk.group,
          .from = chunk.from,
          .to = chunk.to,
          .install = chunk.install,
          .sequence = chunk.sequence,
          .link = chunk.link};
}

std::unexpected<Error> RefuseChunk(std::string why) {
  return Fail(ErrorCode::kUnavailable, std::move(why));
}

}  // namespace

// Owned by runs_ alone: whoever waits for its sink does not keep it.
struct InstallReceiver::Run {
  BrokerId sender = kNoBroker;
  InstallAnswer answer;  // to the first chunk that has none yet
  LogStart start;
  std::unique_ptr<InstallSink> sink;
  Queue<InstallChunk> chunks = {};  // not answered; the first one is with the sink
  bool finishing = false;  // all is staged: until it is adopted or refused nothing may touch it
};

void InstallReceiver::OnChunk(BrokerId from, InstallChunk chunk) {
  const auto found = RunFor(from, chunk);
  if (!found) {
    InstallAnswer refusal = AnswerTo(chunk);
    refusal.error = found.error().text;
    return hooks_.send(from, std::move(refusal));
  }
  const RunPtr& run = *found;
  // A repeat, whose answer is on its way; or one behind a lost chunk, which its sender will miss.
  if (chunk.sequence != run->answer.sequence + run->chunks.size()) return;
  if (run->chunks.size() == kInstallWindowChunks) return;
  run->chunks.push_back(std::move(chunk));
  if (run->chunks.size() == 1) StageNext(run);
}

Result<InstallReceiver::RunPtr> InstallReceiver::RunFor(BrokerId from, const InstallChunk& chunk) {
  Group* group = hooks_.find(chunk.group);
  if (!group || !group->active() || group->silent() || group->self().incarnation != chunk.to)
    return RefuseChunk("the receiving broker has no such active replica");
  if (chunk.term < group->status().term)
    return RefuseChunk("the snapshot comes from an outdated leader epoch");
  KRONIKA_TRY(hooks_.room(chunk.group));
  if (const auto found = runs_.find(chunk.group); found != runs_.end()) {
    const RunPtr& run = found->second;
    if (run->answer.install == chunk.install && run->sender == from) return run;
    if (run->finishing) return RefuseChunk("another snapshot is being applied");
  }
  if (chunk.sequence != 0 || !chunk.start)
    return RefuseChunk("the receiving broker has no such snapshot transfer in progress");
  if (!group->applied().MayInstall(from, *chunk.start))
    return RefuseChunk("the snapshot diverges from the receiving replica's log");
  runs_.erase(chunk.group);  // its sink ends before the next one begins
  auto sink = group->applied().machine().OpenInstallSink(*chunk.start);
  return runs_[chunk.group] =
             std::make_shared<Run>(Run{from, AnswerTo(chunk), *chunk.start, std::move(sink)});
}

void InstallReceiver::StageNext(const RunPtr& run) {
  InstallChunk& chunk = run->chunks.front();
  if (chunk.last) {
    run->finishing = true;
    return run->sink->Finish(
        [this, owner = lifetime_.watch(), weak = std::weak_ptr(run)](Result<std::string> manifest) {
          if (const auto held = weak.lock(); held && !owner.ended())
            Adopt(held, std::move(manifest));
        });
  }
  run->sink->Write(
      {std::move(chunk.header), {std::move(chunk.payload)}},
      [this, owner = lifetime_.watch(), weak = std::weak_ptr(run)](const Status& staged) {
        if (const auto held = weak.lock(); held && !owner.ended()) OnStaged(held, staged);
      });
}

void InstallReceiver::OnStaged(const RunPtr& run, const Status& staged) {
  if (!staged) {
    Group* group = hooks_.find(run->answer.group);
    if (group && staged.error().code == ErrorCode::kFenced)
      group->applied().OnOtherRecords(run->sender);
    return End(run, staged);
  }
  InstallAnswer answer = run->answer;
  answer.ok = true;
  if (answer.sequence == 0) {
    answer.window = kInstallWindowChunks;
    answer.offer = run->sink->Offer();
  }
  hooks_.send(run->sender, std::move(answer));
  ++run->answer.sequence;
  run->chunks.pop_front();
  if (!run->chunks.empty()) StageNext(run);
}

void InstallReceiver::Adopt(const RunPtr& run, Result<std::string> manifest) {
  Group* group = hooks_.find(run->answer.group);
  if (!manifest) return End(run, std::unexpected(std::move(manifest).error()));
  // A broker that was held meanwhile keeps its logs as they are.
  if (!group || group->silent() || !group->applied().MayInstall(run->sender, run->start))
    return End(run, RefuseChunk("the receiving broker has no such active replica"));
  group->applied().AdoptInstall(
      run->start, std::move(*manifest),
      lifetime_.Guard([this, run](const Status& adopted) { End(run, adopted); }));
}

void InstallReceiver::End(const RunPtr& run, const Status& outcome) {
  InstallAnswer answer = run->answer;
  answer.ok = answer.done = outcome.has_value();
  if (outcome) {
    ++counters_.received;
  } else {
    answer.error = outcome.error().Describe();
  }
  hooks_.send(run->sender, std::move(answer));
  const auto found = runs_.find(run->answer.group);
  if (found != runs_.end() && found->second == run) runs_.erase(found);
}

void InstallReceiver::OnPeerLost(BrokerId peer, const std::function<bool(GroupId)>& concerns) {
  std::erase_if(runs_, [&](const auto& item) {
    return item.second->sender == peer && !item.second->finishing &&
           (!concerns || concerns(item.first));
  });
}

}  // namespace kronika::raft
