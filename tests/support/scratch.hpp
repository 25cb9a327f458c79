// A private directory for a test, and access to the content of a file.
#pragma once

#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater::testing {

// A directory in memory if the machine allows that, so that syncs cost nothing.
inline std::filesystem::path fast_temp_directory() {
  std::error_code none;
  const std::filesystem::path memory = "/dev/shm";
  const bool fits = ::access(memory.c_str(), W_OK) == 0 && std::filesystem::space(memory, none).available > (256 << 20);
  return fits ? memory : std::filesystem::temp_directory_path();
}

// The destructor removes the directory and everything in it.
class Scratch {
 public:
  Scratch() : Scratch(std::filesystem::temp_directory_path()) {}
  explicit Scratch(const std::filesystem::path& parent) {
    std::string name = (parent / "breakwater-store-XXXXXX").string();
    BW_ASSERT(::mkdtemp(name.data()) != nullptr);
    path_ = name;
  }
  ~Scratch() { std::filesystem::remove_all(path_); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

inline Bytes content_of_file(const std::filesystem::path& file) {
  std::ostringstream content;
  content << std::ifstream(file, std::ios::binary).rdbuf();
  Bytes bytes(content.view().size());
  content.view().copy(reinterpret_cast<char*>(bytes.data()), bytes.size());
  return bytes;
}

inline void write_to_file(const std::filesystem::path& file, ByteView content) {
  std::ofstream(file, std::ios::binary) << as_text(content);
}

}  // namespace breakwater::testing
