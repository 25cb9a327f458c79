// replica-N/pid: for people and scripts. The program itself looks at app/node/os/process_table.hpp.
#pragma once

#include <filesystem>

namespace breakwater {

// The constructor writes the file atomically. The destructor removes it if it still names this process. A replica works
// without it: if it cannot be written (a disk without inodes), no file is left, not even an earlier one.
class PidFile {
 public:
  explicit PidFile(std::filesystem::path file);
  ~PidFile();
  bool is_written() const { return is_written_; }
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;

 private:
  std::filesystem::path file_;
  bool is_written_ = false;
};

}  // namespace breakwater
