#include "gateway/dashboard/job.hpp"

#include <sys/resource.h>
#include <sys/wait.h>

#include <fstream>

#include "admin/process/process.hpp"

namespace breakwater::gateway {

Job::Job(std::vector<std::string> words)
    : scratch_(make_temporary_directory("job")),
      pid_(spawn_program(std::move(words), scratch_.path() / "output", Lifetime::ends_with_caller)) {}

Job::~Job() {
  if (pid_) stop_processes({*pid_}, std::chrono::seconds(30));
}

void Job::lower_priority() const {
  constexpr int kLowest = 19;
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(*pid_), kLowest);
}

std::optional<Job::End> Job::end() {
  int status = 0;
  if (::waitpid(*pid_, &status, WNOHANG) == 0) return std::nullopt;
  pid_.reset();
  End ended{WIFEXITED(status) ? WEXITSTATUS(status) : -1, "", std::chrono::steady_clock::now() - begun_};
  std::ifstream output(scratch_.path() / "output");
  for (std::string line; std::getline(output, line);) {
    if (!line.empty() && !ended.last_line.starts_with('{')) ended.last_line = line;
  }
  return ended;
}

}  // namespace breakwater::gateway
