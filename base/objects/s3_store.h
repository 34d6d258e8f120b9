// S3Store: the real ObjectStore, an S3Client on threads of its own.
//
// Called on one loop, which outlives it. The stores of several loops may share client and threads.
// 1. Gets, Puts and the other calls have separate threads. What finds none free waits in order; the
//    callers bound how much that is. Paced Puts leave a thread to the others.
// 2. The wait counts against a call's deadline. All calls have the same timeout, so those ahead of
//    it end in time.
// 3. The destructor aborts all requests, and waits for no store. That includes the requests of the
//    other loops, so stores that share a client have to end together.
#pragma once

#include <memory>
#include <utility>

#include "base/lifetime.h"
#include "base/locked.h"
#include "base/loop.h"
#include "base/objects/s3_client.h"
#include "base/runtime/worker_pool.h"

namespace kronika {

class S3Store final : public ObjectStore {
 public:
  static constexpr std::size_t kGetThreads = 16;
  static constexpr std::size_t kPutThreads = 4;
  static constexpr std::size_t kOtherThreads = 4;

  // `options` are from CompleteS3Options().
  S3Store(Loop& loop, S3Options options)
      : loop_(loop), shared_(std::make_shared<Shared>(std::move(options))) {}
  // The client and the threads of `other`, for another loop.
  S3Store(Loop& loop, const S3Store& other) : loop_(loop), shared_(other.shared_) {}
  ~S3Store() override;

  void Put(std::string key, Slices body, Done<void> done) override;
  void PutPaced(std::string key, Slices body, Duration spread, Done<void> done) override;
  void Get(std::string key, ByteRange range, Done<Slice> done) override;
  void List(ListRequest request, Done<ObjectPage> done) override;
  void Delete(std::string key, Done<void> done) override;

  const std::string& location() const override { return shared_->client.location(); }
  ObjectCallCounts counts(ObjectCall call) const override { return shared_->client.counts(call); }

 private:
  struct Shared {
    explicit Shared(S3Options options) : client(std::move(options)) {}

    S3Client client;
    Locked<std::size_t> paced_puts;
    WorkerPool gets{"s3-get", kGetThreads};
    WorkerPool puts{"s3-put", kPutThreads};
    WorkerPool others{"s3-other", kOtherThreads};
  };

  template <class T, class Work>
  void Submit(WorkerPool& pool, Done<T> done, Work work);

  Loop& loop_;
  const std::shared_ptr<Shared> shared_;
  Lifetime lifetime_;
};

}  // namespace kronika
