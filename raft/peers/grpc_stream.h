// GrpcStream: a PeerStream over gRPC, either side of it. Included by the two gRPC files only.
//
// Message on the wire: a frame (frame_bytes.h). The first message is a wire.Hello instead.
// Thread-safe; what gRPC's threads bring is handed over to the loop, in order. A frame is checked
// on gRPC's thread; behind a damaged one the stream delivers nothing. It reads no further ahead of
// the loop than a sender may queue, so a slow loop holds the sender back as a full socket does.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <deque>
#include <memory>
#include <mutex>

#include "base/loop.h"
#include "base/result.h"
#include "raft/peers/peer_stream.h"

namespace kronika::raft {

inline constexpr char kStreamMethod[] = "/kronika.Peer/Stream";

// gRPC orders a call before the callback that follows from it, where ThreadSanitizer cannot see it.
// These tell it so, and do nothing in other builds.
void HappensBefore(void* object);
void HappensAfter(void* object);

// They run on gRPC's threads, and hand over to the loop in order.
struct GrpcStreamEvents : PeerStreamEvents {
  std::function<void(Thunk)> post;
};

class GrpcStream : public PeerStream, public std::enable_shared_from_this<GrpcStream> {
 public:
  GrpcStream(GrpcStreamEvents told, std::size_t queue_bytes_max)
      : told_(std::move(told)), queue_bytes_max_(queue_bytes_max) {
    over_grpc = true;
  }

  bool Send(Frame frame) override;
  bool SendHello(const std::string& bytes) override;
  void Close() override;

 protected:
  virtual void StartReadOp(grpc::ByteBuffer* into) = 0;
  virtual void StartWriteOp(const grpc::ByteBuffer& from) = 0;
  // Cancels; called once, under the lock, possibly with a write under way.
  virtual void CancelOp() = 0;
  // After CancelOp, when no write is under way.
  virtual void FinishOp() = 0;

  void BeginReading();
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnCancelled();
  void OnEnded();
  // Nothing is asked of gRPC any more.
  void Finished();

 private:
  bool Enqueue(grpc::ByteBuffer buffer, std::size_t bytes);
  void WriteNextLocked();
  void CloseLocked();

  const GrpcStreamEvents told_;
  const std::size_t queue_bytes_max_;
  std::mutex mutex_;
  struct Queued {
    grpc::ByteBuffer buffer;
    std::size_t bytes = 0;
  };
  std::deque<Queued> queue_;
  std::size_t queued_bytes_ = 0;
  grpc::ByteBuffer writing_buffer_;
  grpc::ByteBuffer reading_buffer_;
  bool greeted_ = false;              // of the reading side: the hello has come
  std::size_t read_ahead_bytes_ = 0;  // since the reading side last waited for the loop
  bool writing_ = false;
  bool closed_ = false;
  bool finished_ = false;
};

// The side that dialled.
class DialledStream final : public GrpcStream,
                            public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  DialledStream(GrpcStreamEvents told, std::size_t queue_bytes_max)
      : GrpcStream(std::move(told), queue_bytes_max) {}
  void Dial(const std::shared_ptr<grpc::Channel>& channel);

 private:
  void StartReadOp(grpc::ByteBuffer* into) override { StartRead(into); }
  void StartWriteOp(const grpc::ByteBuffer& from) override { StartWrite(&from); }
  void CancelOp() override { context_->TryCancel(); }
  void FinishOp() override { RemoveHold(); }
  void OnReadDone(bool ok) override { OnRead(ok); }
  void OnWriteDone(bool ok) override { OnWritten(ok); }
  void OnDone(const grpc::Status& status) override;

  std::unique_ptr<grpc::ClientContext> context_ = std::make_unique<grpc::ClientContext>();
  std::unique_ptr<grpc::GenericStub> stub_;
  std::shared_ptr<PeerStream> self_;
};

// The side that was dialled.
class AcceptedStream final : public GrpcStream, public grpc::ServerGenericBidiReactor {
 public:
  AcceptedStream(GrpcStreamEvents told, std::size_t queue_bytes_max,
                 grpc::GenericCallbackServerContext* context)
      : GrpcStream(std::move(told), queue_bytes_max), context_(context) {}
  void Open();

 private:
  void StartReadOp(grpc::ByteBuffer* into) override { StartRead(into); }
  void StartWriteOp(const grpc::ByteBuffer& from) override { StartWrite(&from); }
  void CancelOp() override { context_->TryCancel(); }
  void FinishOp() override { Finish(grpc::Status::CANCELLED); }
  void OnReadDone(bool ok) override { OnRead(ok); }
  void OnWriteDone(bool ok) override { OnWritten(ok); }
  void OnCancel() override { OnCancelled(); }
  void OnDone() override;

  grpc::GenericCallbackServerContext* context_;
  std::shared_ptr<PeerStream> self_;
};

}  // namespace kronika::raft
