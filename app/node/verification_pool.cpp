#include "app/node/verification_pool.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "core/assert.hpp"

namespace breakwater {

VerificationPool::VerificationPool(const GateAuthenticator& authenticator, std::uint32_t threads)
    : authenticator_(authenticator) {
  if (threads == 0) return;
  wake_fd_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  BW_ASSERT(wake_fd_ >= 0);
  for (std::uint32_t i = 0; i < threads; ++i) threads_.emplace_back([this] { work(); });
}

VerificationPool::~VerificationPool() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  has_input_.notify_all();
  threads_.clear();
  if (wake_fd_ >= 0) close(wake_fd_);
}

VerificationPool::Done VerificationPool::check(Job job) const {
  if (auto* message = std::get_if<MessagePtr>(&job.input))
    return {job.principal, authenticator_.authenticate(std::move(*message), ReplicaId(job.principal.id)), job.bytes};
  return {job.principal, authenticator_.authenticate(std::move(std::get<RequestPtr>(job.input))), job.bytes};
}

void VerificationPool::submit(Job job) {
  BW_ASSERT(!threads_.empty());
  ++pending_;
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(job));
  }
  has_input_.notify_one();
}

std::vector<VerificationPool::Done> VerificationPool::collect() {
  if (threads_.empty()) return {};
  // Clear the wake-up before taking the results, so that a result that arrives in between sets it again.
  eventfd_t ignored = 0;
  eventfd_read(wake_fd_, &ignored);
  const std::lock_guard lock(mutex_);
  pending_ -= done_.size();
  return std::exchange(done_, {});
}

void VerificationPool::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    has_input_.wait(lock, [&] { return stopping_ || !waiting_.empty(); });
    if (stopping_) return;
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    Done done = check(std::move(job));
    lock.lock();
    if (done_.empty()) eventfd_write(wake_fd_, 1);
    done_.push_back(std::move(done));
  }
}

}  // namespace breakwater
