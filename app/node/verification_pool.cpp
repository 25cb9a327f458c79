#include "app/node/verification_pool.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <chrono>

#include "core/assert.hpp"

namespace breakwater {

VerificationPool::VerificationPool(const GateAuthenticator& authenticator, std::uint32_t threads, Clocks clocks)
    : authenticator_(authenticator), clocks_(clocks) {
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

std::optional<RejectReason> VerificationPool::submit(const Principal& principal, Input input, std::size_t bytes) {
  BW_ASSERT(has_threads());
  bool is_full = false;
  {
    const std::lock_guard lock(mutex_);
    is_full = waiting_.push(principal, std::move(input), bytes).has_value();
  }
  has_input_.notify_one();
  return is_full ? std::optional(RejectReason::overloaded) : std::nullopt;
}

std::size_t VerificationPool::drop(const Principal& principal) {
  const std::lock_guard lock(mutex_);
  return waiting_.drop(principal);
}

std::vector<VerificationPool::Done> VerificationPool::collect() {
  if (threads_.empty()) return {};
  // Clear the wake-up before taking the results, so that a result that arrives in between sets it again.
  std::uint64_t ignored = 0;
  [[maybe_unused]] const ssize_t got = read(wake_fd_, &ignored, sizeof ignored);
  std::vector<Done> done;
  {
    const std::lock_guard lock(mutex_);
    done.swap(done_);
  }
  return done;
}

std::size_t VerificationPool::pending() const {
  if (threads_.empty()) return 0;
  const std::lock_guard lock(mutex_);
  return waiting_.size() + under_way_ + done_.size();
}

VerificationPool::Result VerificationPool::check(const Principal& principal, Input input) const {
  if (auto* message = std::get_if<MessagePtr>(&input)) {
    return authenticator_.authenticate(std::move(*message), ReplicaId(principal.id));
  }
  return authenticator_.authenticate(std::move(std::get<RequestPtr>(input)));
}

void VerificationPool::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    has_input_.wait(lock, [&] { return stopping_ || !waiting_.empty(); });
    if (stopping_) return;
    auto next = waiting_.take();
    ++under_way_;
    lock.unlock();
    const auto started = clocks_.steady();
    Result result = check(next->key, std::move(next->item));
    const std::chrono::nanoseconds cost = clocks_.steady() - started;
    lock.lock();
    --under_way_;
    waiting_.charge(next->key, static_cast<std::uint64_t>(cost.count()));
    if (done_.empty()) wake();
    done_.push_back({next->key, std::move(result), next->bytes, cost});
  }
}

void VerificationPool::wake() {
  const std::uint64_t one = 1;
  [[maybe_unused]] const ssize_t put = write(wake_fd_, &one, sizeof one);
}

}  // namespace breakwater
