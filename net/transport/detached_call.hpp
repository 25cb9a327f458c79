// Runs a call that may block for long, such as a host lookup, on a thread that nobody has to wait for.
#pragma once

#include <future>
#include <system_error>
#include <thread>
#include <type_traits>

namespace breakwater {

// Returns the future result of `call()`, or an invalid future if no thread is available. Unlike with std::async, the
// future's destructor does not wait. Any thread.
template <class Call, class Result = std::invoke_result_t<Call>>
std::future<Result> call_detached(Call call) {
  std::packaged_task<Result()> task(std::move(call));
  std::future<Result> result = task.get_future();
  try {
    std::thread(std::move(task)).detach();
  } catch (const std::system_error&) {
    return {};
  }
  return result;
}

}  // namespace breakwater
