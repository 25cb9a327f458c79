#include "lab/process/host_faults.hpp"

#include <algorithm>
#include <csignal>
#include <thread>

#include "lab/injection/faulty_disk.hpp"
#include "lab/scenario/file.hpp"

namespace breakwater {

namespace {

class ProcessDisk final : public FaultyDisk {
 public:
  using FaultyDisk::FaultyDisk;

 private:
  // After an I/O error, the replica stops by itself.
  void on_failure(CommitFailure failure) override {
    if (failure == CommitFailure::crash) std::raise(SIGKILL);
  }
};

}  // namespace

HostFaults::HostFaults() {
  state_.true_time_us = [] {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  };
}

bool HostFaults::set(const std::string& steps) {
  const auto parsed = scenario::parse(steps, "", scenario::Target::live);
  const auto is_of_host = [](const scenario::Step& step) { return step.fault() && fault::is_of_host(*step.fault()); };
  if (!parsed || !std::ranges::all_of(parsed->steps, is_of_host)) return false;

  const std::lock_guard lock(clock_mutex_);
  if (const bool only_adds = steps == steps_ || steps.starts_with(steps_ + "[[step]]"); !only_adds) {
    state_.end_faults();
    applied_ = 0;
  }
  steps_ = steps;
  for (; applied_ < parsed->steps.size(); ++applied_) fault::apply_to(state_, *parsed->steps[applied_].fault());
  return true;
}

std::chrono::system_clock::time_point HostFaults::wall_clock() const {
  const std::lock_guard lock(clock_mutex_);
  return std::chrono::system_clock::time_point(std::chrono::microseconds(state_.wall_clock_us(state_.true_time_us())));
}

std::chrono::nanoseconds HostFaults::delay_sync() const {
  const std::chrono::milliseconds delay(state_.sync_ms);
  std::this_thread::sleep_for(delay);
  return delay;
}

void HostFaults::before_send() {
  if (state_.count_send()) std::raise(SIGKILL);
}

std::unique_ptr<Disk> HostFaults::decorate(Disk& disk) { return std::make_unique<ProcessDisk>(disk, state_); }

}  // namespace breakwater
