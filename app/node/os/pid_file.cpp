#include "app/node/os/pid_file.hpp"

#include <sys/types.h>
#include <unistd.h>

#include <fstream>

namespace breakwater {

PidFile::PidFile(std::filesystem::path file) : file_(std::move(file)) {
  const std::filesystem::path fresh = file_.string() + ".new";
  std::error_code failure;
  is_written_ = static_cast<bool>(std::ofstream(fresh) << ::getpid() << std::endl);
  if (is_written_) std::filesystem::rename(fresh, file_, failure);
  if (is_written_ && !failure) return;
  is_written_ = false;
  for (const std::filesystem::path& stale : {fresh, file_}) std::filesystem::remove(stale, failure);
}

PidFile::~PidFile() {
  pid_t pid = 0;
  std::ifstream(file_) >> pid;
  std::error_code ignored;  // the file may be gone with its cluster
  if (pid == ::getpid()) std::filesystem::remove(file_, ignored);
}

}  // namespace breakwater
