// See s3_store.h.
#include "base/objects/s3_store.h"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

namespace kronika {
namespace {

// On a busy core such a thread still gets a tenth, so uploads do not starve.
constexpr int kPutNiceness = 10;

// Linux keeps both for each thread. A batch thread that wakes takes the core from nobody. Where the
// system refuses, uploads run at the usual priority.
void LowerThreadPriority() {
  const sched_param none{};
  ::sched_setscheduler(0, SCHED_BATCH, &none);
  const int of_process = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::getpid()));
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), of_process + kPutNiceness);
}

}  // namespace

// The threads may outlive this store's loop, to which they post.
S3Store::~S3Store() {
  shared_->client.Abort();
  for (WorkerPool* pool : {&shared_->gets, &shared_->puts, &shared_->others}) pool->WaitUntilIdle();
}

// `done` always returns to the loop, so that what it holds is destroyed there.
template <class T, class Work>
void S3Store::Submit(WorkerPool& pool, Done<T> done, Work work) {
  pool.Submit([&loop = loop_, since = S3Client::Clock::now(), work = std::move(work),
               done = lifetime_.Guard(std::move(done))]() mutable {
    loop.Post(
        [done = std::move(done), result = work(since)]() mutable { done(std::move(result)); });
  });
}

void S3Store::Put(std::string key, Slices body, Done<void> done) {
  PutPaced(std::move(key), std::move(body), {}, std::move(done));
}

void S3Store::PutPaced(std::string key, Slices body, Duration spread, Done<void> done) {
  const bool is_paced = spread > Duration() && shared_->paced_puts.With([](std::size_t& count) {
    if (count + 1 == kPutThreads) return false;
    ++count;
    return true;
  });
  Submit<void>(shared_->puts, std::move(done),
               [&shared = *shared_, key = std::move(key), body = std::move(body), spread,
                is_paced](auto since) {
                 LowerThreadPriority();
                 Status stored =
                     shared.client.Put(key, body, since, is_paced ? spread : Duration());
                 if (is_paced) shared.paced_puts.With([](std::size_t& count) { --count; });
                 return stored;
               });
}

void S3Store::Get(std::string key, ByteRange range, Done<Slice> done) {
  Submit<Slice>(shared_->gets, std::move(done),
                [&client = shared_->client, key = std::move(key), range](auto since) {
                  return client.Get(key, range, since);
                });
}

void S3Store::List(ListRequest request, Done<ObjectPage> done) {
  Submit<ObjectPage>(shared_->others, std::move(done),
                     [&client = shared_->client, request = std::move(request)](auto since) {
                       return client.List(request, since);
                     });
}

void S3Store::Delete(std::string key, Done<void> done) {
  Submit<void>(shared_->others, std::move(done),
               [&client = shared_->client, key = std::move(key)](auto since) {
                 return client.Delete(key, since);
               });
}

}  // namespace kronika
