#include "raft/peers/grpc_streams.h"

#include <grpc/support/log.h>
#include <grpcpp/create_channel_posix.h>
#include <grpcpp/server_posix.h>

#include <condition_variable>
#include <cstdio>
#include <cstring>
#include <set>

#include "raft/peers/grpc_stream.h"

namespace kronika::raft {
namespace {

// The kernel watches over the connection itself (socket.h). Pings find a proxy that stands still,
// and keep those awake that end idle connections.
constexpr int kPingEveryMs = 5000;
constexpr int kPingTimeoutMs = 10000;
constexpr std::pair<const char*, int> kKeepAlive[] = {
    {GRPC_ARG_KEEPALIVE_TIME_MS, kPingEveryMs},
    {GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingTimeoutMs},
    {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0},  // no limit
    {GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0},
};

// What gRPC would print beside our own lines says the same in words that nobody here wrote; but not
// why it ends the process.
void KeepLastWords(gpr_log_func_args* line) {
  if (std::strncmp(line->message, "assertion failed", 16) != 0) return;
  std::fprintf(stderr, "kronika: fatal error in gRPC: %s (%s:%d)\n", line->message, line->file,
               line->line);
}

class GrpcStreamsImpl final : public GrpcStreams, private grpc::CallbackGenericService {
 public:
  GrpcStreamsImpl(Loop& loop, PeerStreamEvents events, PeerStreamLimits limits, BrokerId certified)
      : limits_(limits),
        certified_(certified),
        shared_(std::make_shared<Shared>(loop, std::move(events))),
        told_{MakeTold(shared_), std::bind_front(&Shared::Post, shared_)} {}
  ~GrpcStreamsImpl() override;

  Status Start();
  void Accept(Descriptor connected) override {
    HappensBefore(this);
    grpc::AddInsecureChannelFromFd(server_.get(), connected.Release());
  }
  PeerStreamPtr Dial(Descriptor connected, const std::string& authority) override;

 private:
  // gRPC's threads reach the loop through it, as long as there is one.
  struct Shared {
    Shared(Loop& loop_in, PeerStreamEvents events_in)
        : loop(loop_in), events(std::move(events_in)) {}
    // Runs `thunk` on the loop unless all is over by then.
    static void Post(const std::shared_ptr<Shared>& shared, Thunk thunk);

    Loop& loop;
    const PeerStreamEvents events;
    std::mutex mutex;
    std::condition_variable changed;
    std::set<std::shared_ptr<GrpcStream>> streams;
    bool stopping = false;
  };
  static PeerStreamEvents MakeTold(const std::shared_ptr<Shared>& shared);
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override;

  const PeerStreamLimits limits_;
  const BrokerId certified_;
  const std::shared_ptr<Shared> shared_;
  const GrpcStreamEvents told_;
  std::unique_ptr<grpc::Server> server_;
};

void GrpcStreamsImpl::Shared::Post(const std::shared_ptr<Shared>& shared, Thunk thunk) {
  std::lock_guard lock(shared->mutex);
  if (shared->stopping) return;
  shared->loop.Post([shared, thunk = std::move(thunk)]() mutable {
    // Only the loop's thread sets it.
    if (!shared->stopping) thunk();
  });
}

PeerStreamEvents GrpcStreamsImpl::MakeTold(const std::shared_ptr<Shared>& shared) {
  return {.hello =
              [shared](const PeerStreamPtr& stream, Slice message) {
                Shared::Post(shared, [shared, stream, message = std::move(message)]() mutable {
                  shared->events.hello(stream, std::move(message));
                });
              },
          .frame =
              [shared](const PeerStreamPtr& stream, Result<Frame> frame) {
                Shared::Post(shared, [shared, stream, frame = std::move(frame)]() mutable {
                  shared->events.frame(stream, std::move(frame));
                });
              },
          .end =
              [shared](const PeerStreamPtr& stream) {
                Shared::Post(shared, [shared, stream] { shared->events.end(stream); });
                std::lock_guard lock(shared->mutex);
                shared->streams.erase(std::static_pointer_cast<GrpcStream>(stream));
                shared->changed.notify_all();
              }};
}

Status GrpcStreamsImpl::Start() {
  gpr_set_log_function(&KeepLastWords);
  grpc::ServerBuilder builder;
  builder.SetMaxReceiveMessageSize(static_cast<int>(limits_.message_bytes_max));
  builder.SetMaxSendMessageSize(static_cast<int>(limits_.message_bytes_max));
  for (const auto& [name, value] : kKeepAlive) builder.AddChannelArgument(name, value);
  builder.RegisterCallbackGenericService(this);
  server_ = builder.BuildAndStart();
  if (!server_)
    return Fail(ErrorCode::kIo, "this broker cannot start its own gRPC server; it retries");
  return {};
}

GrpcStreamsImpl::~GrpcStreamsImpl() {
  std::set<std::shared_ptr<GrpcStream>> streams;
  {
    std::lock_guard lock(shared_->mutex);
    shared_->stopping = true;
    streams = shared_->streams;
  }
  for (const auto& stream : streams) stream->Close();
  streams.clear();
  if (server_) server_->Shutdown(std::chrono::system_clock::now());
  std::unique_lock lock(shared_->mutex);
  shared_->changed.wait(lock, [&] { return shared_->streams.empty(); });
  // gRPC ends its threads with the last server and channel, and one of them may then wait for
  // itself and go on in freed memory: a server that serves nothing stays until the process ends.
  [[maybe_unused]] const grpc::Server* const kept = server_.release();
}

grpc::ServerGenericBidiReactor* GrpcStreamsImpl::CreateReactor(
    grpc::GenericCallbackServerContext* context) {
  HappensAfter(this);
  // The base class answers UNIMPLEMENTED.
  if (context->method() != kStreamMethod) return CallbackGenericService::CreateReactor(context);
  auto stream = std::make_shared<AcceptedStream>(told_, limits_.queue_bytes_max, context);
  stream->certified = certified_;
  bool stopping = false;
  {
    std::lock_guard lock(shared_->mutex);
    shared_->streams.insert(stream);
    stopping = shared_->stopping;
  }
  stream->Open();
  if (stopping) stream->Close();
  return stream.get();
}

PeerStreamPtr GrpcStreamsImpl::Dial(Descriptor connected, const std::string& authority) {
  grpc::ChannelArguments arguments;
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, authority);
  for (const auto& [name, value] : kKeepAlive) arguments.SetInt(name, value);
  arguments.SetMaxReceiveMessageSize(static_cast<int>(limits_.message_bytes_max));
  arguments.SetMaxSendMessageSize(static_cast<int>(limits_.message_bytes_max));
  auto stream = std::make_shared<DialledStream>(told_, limits_.queue_bytes_max);
  stream->certified = certified_;
  {
    std::lock_guard lock(shared_->mutex);
    shared_->streams.insert(stream);
  }
  stream->Dial(grpc::CreateCustomInsecureChannelFromFd("peer", connected.Release(), arguments));
  return stream;
}

}  // namespace

Result<std::unique_ptr<GrpcStreams>> GrpcStreams::Start(Loop& loop, PeerStreamEvents events,
                                                        PeerStreamLimits limits,
                                                        BrokerId certified) {
  auto streams = std::make_unique<GrpcStreamsImpl>(loop, std::move(events), limits, certified);
  KRONIKA_TRY(streams->Start());
  return streams;
}

}  // namespace kronika::raft
