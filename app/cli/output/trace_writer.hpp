// Writes events to the file of a --trace option.
#pragma once

#include <filesystem>
#include <fstream>

#include "app/events/event.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

// The constructor and close() throw UserError.
class TraceWriter {
 public:
  explicit TraceWriter(const std::filesystem::path& file) : file_(file.string()), out_(file) {
    if (!out_) throw UserError("--trace: " + file_ + " cannot be written; name a file in a directory that exists");
  }
  void add(const events::Event& event) { out_ << events::line_of(event, ++count_) << "\n"; }
  void note(std::uint64_t ms, const std::string& text) {
    add({"note", ms, std::nullopt, {{"text", text.substr(0, kMaxTextBytes)}}});
  }
  void close() {
    out_.close();
    if (!out_)
      throw UserError("--trace: " + file_ + " cannot be written completely; free some space, or name another file");
  }

  static constexpr std::size_t kMaxTextBytes = 4000;

 private:
  std::string file_;
  std::ofstream out_;
  std::uint64_t count_ = 0;
};

}  // namespace breakwater::cli
