#include "app/node/os/pid_file.hpp"

#include <sys/types.h>
#include <unistd.h>

#include <fstream>

#include "store/files/durable_file.hpp"

namespace breakwater {

PidFile::PidFile(std::filesystem::path file) : file_(std::move(file)) {
  const std::string text = std::to_string(::getpid()) + "\n";
  is_written_ = write_durably(file_, as_bytes(text), {.replaces = true, .mode = 0644}).has_value();
  std::error_code ignored;
  if (!is_written_) std::filesystem::remove(file_, ignored);
}

PidFile::~PidFile() {
  pid_t pid = 0;
  std::ifstream(file_) >> pid;
  std::error_code ignored;  // the file may be gone with its cluster directory
  if (pid == ::getpid()) std::filesystem::remove(file_, ignored);
}

}  // namespace breakwater
