// The two ends of a full install of the metadata image (safety rules A8, C5): a dump at one index,
// in checked chunks. See state_machine.h.
//
// A chunk's header is its number and the checksum of its payload; its payload is EncodePairs. An
// empty header ends the stream.

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "metadata/store/state_machine.h"
#include "metadata/store/store.h"

namespace kronika::metadata {
namespace {

std::unexpected<Error> CorruptInstall(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "metadata snapshot");
}

struct ChunkHeader {
  std::uint32_t number = 0;
  std::uint32_t checksum = 0;
};

// What is stored under kStagedPrefix: the head, and one key a chunk.
struct StagedHead {
  Index index;
  std::uint32_t chunks = 0;
};

std::string EncodeChunkHeader(const ChunkHeader& header) {
  LeWriter out;
  out.Int(header.number).Int(header.checksum);
  return out.Take();
}

std::optional<ChunkHeader> DecodeChunkHeader(std::string_view header) {
  LeReader in(AsBytes(header));
  ChunkHeader out{.number = in.Int<std::uint32_t>(), .checksum = in.Int<std::uint32_t>()};
  if (!in.ok() || in.left() != 0) return std::nullopt;
  return out;
}

std::string StagedHeadKey() {
  return std::string(kStagedPrefix) + "head";
}

std::string StagedChunkKey(std::uint32_t number) {
  return fmt::format("{}chunk/{:08x}", kStagedPrefix, number);
}

std::string EncodeStagedHead(const StagedHead& head) {
  LeWriter out;
  out.Int(head.chunks).Int(head.index.value);
  return out.Take();
}

Result<StagedHead> DecodeStagedHead(Bytes bytes) {
  LeReader in(bytes);
  StagedHead head;
  head.chunks = in.Int<std::uint32_t>();
  head.index = {in.Int<std::uint64_t>()};
  if (!in.ok() || in.left() != 0)
    return CorruptInstall("cannot decode the header of the received snapshot");
  return head;
}

}  // namespace

class StateMachine::Source final : public raft::InstallSource {
 public:
  Source(Loop& loop, raft::LogStart start, const Image& image)
      : loop_(loop), start_(std::move(start)), pairs_(Dump(image)) {}

  const raft::LogStart& start() const override { return start_; }

  void Next(std::size_t bytes_max, Done<Chunk> done) override {
    loop_.Post([chunk = MakeChunk(bytes_max), done = std::move(done)]() mutable {
      done(std::move(chunk));
    });
  }

  // At least one pair, as many as bytes_max has room for.
  Chunk MakeChunk(std::size_t bytes_max) {
    Pairs part;
    std::size_t bytes = 0;
    while (next_ < pairs_.size()) {
      const auto& [key, value] = pairs_[next_];
      bytes += key.size() + value.size() + 2 * sizeof(std::uint32_t);
      if (!part.empty() && bytes > bytes_max) break;
      part.push_back(pairs_[next_++]);
    }
    if (part.empty()) return {};
    Slice payload = Slice::CopyOf(EncodePairs(part));
    const ChunkHeader header{.number = number_++, .checksum = crc32c::Value(payload.bytes())};
    return {.header = EncodeChunkHeader(header), .payload = {std::move(payload)}};
  }

 private:
  Loop& loop_;
  const raft::LogStart start_;
  const Pairs pairs_;
  std::size_t next_ = 0;
  std::uint32_t number_ = 0;
};

class StateMachine::Sink final : public raft::InstallSink {
 public:
  Sink(StateMachine& machine, raft::LogStart start)
      : machine_(machine), owner_(machine.lifetime_.watch()), start_(std::move(start)) {}

  void Write(raft::InstallSource::Chunk chunk, Done<void> done) override {
    machine_.loop_.Post(
        [taken = Take(chunk), done = std::move(done)]() mutable { done(std::move(taken)); });
  }

  void Finish(Done<std::string> done) override {
    auto image = LoadImage(pairs_);
    if (image && (*image)->applied != start_.index)
      image = CorruptInstall("the snapshot has an unexpected log index");
    if (!image) {
      // This program is too old for the cluster: another try would not help.
      const bool too_old = image.error().code == ErrorCode::kUnsupported;
      if (too_old && machine_.on_failure_) machine_.on_failure_(image.error());
      machine_.loop_.Post([error = std::move(image).error(), done = std::move(done)]() mutable {
        done(std::unexpected(std::move(error)));
      });
      return;
    }
    const auto count = static_cast<std::uint32_t>(chunks_.size());
    KvBatch batch;
    const StagedHead head{.index = start_.index, .chunks = count};
    batch.Put(StagedHeadKey(), EncodeStagedHead(head));
    for (std::uint32_t i = 0; i < count; ++i) batch.Put(StagedChunkKey(i), std::move(chunks_[i]));
    Staged staged{.image = std::move(*image), .chunks = count};
    auto written = [&machine = machine_, owner = owner_, staged = std::move(staged),
                    done = std::move(done)](Status result) mutable {
      if (owner.ended()) return;
      if (!result) return done(std::unexpected(std::move(result).error()));
      machine.staged_ = std::move(staged);
      done(std::string());  // what is staged is in the store, under its own keys
    };
    machine_.kv_.Apply(std::move(batch), Durability::kSynced, std::move(written));
  }

 private:
  Status Take(const raft::InstallSource::Chunk& chunk) {
    const auto header = DecodeChunkHeader(chunk.header);
    const Slice payload = Flatten(chunk.payload);
    if (!header || header->number != chunks_.size())
      return CorruptInstall("a chunk is missing or out of order");
    if (crc32c::Value(payload.bytes()) != header->checksum)
      return CorruptInstall("a chunk's checksum is wrong");
    KRONIKA_ASSIGN(auto pairs, DecodePairs(payload.bytes()));
    for (auto& pair : pairs) pairs_.push_back(std::move(pair));
    chunks_.emplace_back(payload.text());
    return {};
  }

  StateMachine& machine_;
  const Lifetime::Watch owner_;
  const raft::LogStart start_;
  Pairs pairs_;
  std::vector<std::string> chunks_;
};

void StateMachine::OpenInstallSource(raft::LogStart start,
                                     Done<std::unique_ptr<raft::InstallSource>> done) {
  Result<std::unique_ptr<raft::InstallSource>> source;
  if (start.index == image_->applied) {
    source = std::make_unique<Source>(loop_, std::move(start), *image_);
  } else {
    source =
        Fail(ErrorCode::kUnavailable,
             fmt::format("no metadata snapshot is available at log index {}", start.index.value),
             "metadata snapshot");
  }
  loop_.Post(
      [source = std::move(source), done = std::move(done)]() mutable { done(std::move(source)); });
}

std::unique_ptr<raft::InstallSink> StateMachine::OpenInstallSink(raft::LogStart start) {
  return std::make_unique<Sink>(*this, std::move(start));
}

void StateMachine::Stage(const Image& image, Done<void> done) {
  const raft::LogStart start{.index = image.applied};
  auto sink = std::make_shared<Sink>(*this, start);
  sink->Write(Source(loop_, start, image).MakeChunk(SIZE_MAX),
              [sink, owner = lifetime_.watch(), done = std::move(done)](Status taken) mutable {
                if (owner.ended()) return;
                if (!taken) return done(std::move(taken));
                sink->Finish([done = std::move(done)](Result<std::string> staged) mutable {
                  done(staged ? Status() : std::unexpected(std::move(staged).error()));
                });
              });
}

Result<StateMachine::Staged> StateMachine::LoadStaged() const {
  KRONIKA_ASSIGN(auto stored, kv_.Get(StagedHeadKey()));
  if (!stored)
    return Fail(ErrorCode::kNotFound, "no snapshot has been received", "metadata snapshot");
  KRONIKA_ASSIGN(auto head, DecodeStagedHead(AsBytes(*stored)));
  Pairs pairs;
  for (std::uint32_t i = 0; i < head.chunks; ++i) {
    KRONIKA_ASSIGN(auto chunk, kv_.Get(StagedChunkKey(i)));
    if (!chunk) return CorruptInstall("a chunk of the received snapshot is missing");
    KRONIKA_ASSIGN(auto part, DecodePairs(AsBytes(*chunk)));
    for (auto& pair : part) pairs.push_back(std::move(pair));
  }
  KRONIKA_ASSIGN(auto image, LoadImage(pairs));
  if (image->applied != head.index)
    return CorruptInstall("the snapshot has an unexpected log index");
  return Staged{.image = std::move(image), .chunks = head.chunks};
}

void StateMachine::AdoptInstall(raft::LogStart start, std::string /*manifest*/, Done<void> done) {
  // The last run swapped, but did not live to forget the journal's record.
  if (start.index <= image_->applied) {
    loop_.Post([done = std::move(done)]() mutable { done({}); });
    return;
  }
  Result<Staged> staged = staged_ ? Result<Staged>(std::move(*staged_)) : LoadStaged();
  staged_.reset();
  if (staged && staged->image->applied != start.index)
    staged = CorruptInstall("a different snapshot has been received");
  if (!staged) {
    loop_.Post([error = std::move(staged).error(), done = std::move(done)]() mutable {
      done(std::unexpected(std::move(error)));
    });
    return;
  }
  KvBatch batch;
  AddChanges(checkpointed_ ? *checkpointed_ : Image{}, *staged->image, batch);
  if (!carried_out_) carried_out_ = journaled_ ? journaled_() : image_->applied;
  batch.Put(CarriedOutKey(), EncodeIndex(*carried_out_));
  batch.Delete(StagedHeadKey());
  for (std::uint32_t i = 0; i < staged->chunks; ++i) batch.Delete(StagedChunkKey(i));
  auto swap = [this, owner = lifetime_.watch(), image = std::move(staged->image),
               done = std::move(done)](Status written) mutable {
    if (owner.ended()) return;
    if (written) {
      checkpointed_ = image;
      Publish(image);
    }
    done(std::move(written));
  };
  kv_.Apply(std::move(batch), Durability::kSynced, std::move(swap));
}

}  // namespace kronika::metadata
