#include "node/verification/pool.hpp"

#include <pthread.h>

#include <algorithm>
#include <thread>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "core/assert.hpp"

namespace breakwater {

std::uint32_t verification_threads(std::uint32_t setting, std::uint32_t cores) {
  constexpr std::uint32_t kMaxAutomatic = 4;  // that many verify more than the event loop can order
  constexpr std::uint32_t kMaxForced = 16;    // well below TasksMax of the systemd unit
  if (setting > 0) return std::min(setting, kMaxForced);
  return cores > 1 ? std::min(cores, kMaxAutomatic) : 0;
}

// The worker threads. They are attached by hand, to name them, and to go on with as many as the system allows.
class VerificationPool::Workers {
 public:
  explicit Workers(std::size_t threads) {
    while (threads_.size() < threads) {
      try {
        threads_.emplace_back([this] { pool_.attach(); });
      } catch (const std::system_error&) {
        return;
      }
      ::pthread_setname_np(threads_.back().native_handle(), "verify");
    }
  }
  ~Workers() { pool_.stop(); }

  std::size_t size() const { return threads_.size(); }

  std::future<std::vector<Entry>> verify(std::vector<Entry> entries) {
    std::promise<std::vector<Entry>> promise;
    auto future = promise.get_future();
    boost::asio::post(pool_, [task = std::move(entries), done = std::move(promise)]() mutable {
      for (Entry& entry : task) {
        if (entry.check) entry.check->run();
      }
      done.set_value(std::move(task));
    });
    return future;
  }

 private:
  boost::asio::thread_pool pool_{0};
  std::vector<std::jthread> threads_;  // last, so that they end before the pool
};

VerificationPool::VerificationPool() = default;
VerificationPool::~VerificationPool() = default;

std::size_t VerificationPool::threads() const { return workers_ ? workers_->size() : 0; }

void VerificationPool::resize(std::size_t wanted) {
  if (wanted == threads()) return;
  for (const auto& task : tasks_) task.wait();
  workers_.reset();
  workers_ = std::make_unique<Workers>(wanted);
}

void VerificationPool::push(Entry entry) {
  BW_ASSERT(!is_full());
  const bool is_new = keys_.emplace(entry.request->client, entry.request->number).second;
  BW_ASSERT(is_new);

  bytes_ += entry.request->body.size();
  undispatched_.push_back(std::move(entry));
  if (undispatched_.size() >= threads() * kMaxRequestsPerTask) dispatch();
}

void VerificationPool::dispatch() {
  if (undispatched_.empty()) return;
  if (threads() == 0 || keys_.size() == 1) {
    std::promise<std::vector<Entry>> unchecked;
    unchecked.set_value(std::exchange(undispatched_, {}));
    tasks_.push_back(unchecked.get_future());
    return;
  }

  const auto share = static_cast<std::ptrdiff_t>((undispatched_.size() + threads() - 1) / threads());
  for (auto first = undispatched_.begin(); first != undispatched_.end();) {
    const auto last = std::ranges::next(first, share, undispatched_.end());
    tasks_.push_back(workers_->verify({std::move_iterator(first), std::move_iterator(last)}));
    first = last;
  }
  undispatched_.clear();
}

void VerificationPool::wait() {
  BW_ASSERT(!empty());
  dispatch();
  tasks_.front().wait();
}

std::vector<VerificationPool::Entry> VerificationPool::take() {
  if (tasks_.empty() || tasks_.front().wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
  std::vector<Entry> entries = tasks_.front().get();
  tasks_.pop_front();

  for (const Entry& entry : entries) {
    keys_.erase({entry.request->client, entry.request->number});
    bytes_ -= entry.request->body.size();
  }
  return entries;
}

}  // namespace breakwater
