// Asks the group on a thread of its own, so that the server never waits for a replica.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <thread>
#include <vector>

#include "gateway/http.hpp"

namespace breakwater::gateway {

// Each answer is measured after its question came. All who wait share one measurement, and the lookout rests between
// two of them. So no number of callers loads the group more than a few do. Any thread may ask.
class Lookout {
 public:
  static constexpr std::chrono::milliseconds kRest{100};

  // `patience` is for each step that waits for replicas.
  Lookout(std::filesystem::path harbor, std::chrono::milliseconds patience);
  ~Lookout();  // those that still wait are told that it stops

  void metrics(HttpServer::Respond respond) { add(for_metrics_, std::move(respond)); }
  // 200 only if the group has just ordered a command.
  void readiness(HttpServer::Respond respond) { add(for_readiness_, std::move(respond)); }

 private:
  using Waiting = std::vector<HttpServer::Respond>;
  void add(Waiting& waiting, HttpServer::Respond respond);
  void work();
  void answer(Waiting& for_metrics, Waiting& for_readiness) const;

  const std::filesystem::path harbor_;
  const std::chrono::milliseconds patience_;
  std::mutex mutex_;  // for the next three
  Waiting for_metrics_, for_readiness_;
  bool is_stopping_ = false;
  std::condition_variable has_news_;
  std::thread thread_;
};

}  // namespace breakwater::gateway
