// The exception that stops a replica when its service throws while it executes a command.
#pragma once

#include <array>
#include <exception>

#include <fmt/format.h>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// The state may be half changed, so the Application that threw this must not be used again. what() is one line with the
// slot and the command. The exception allocates nothing, because memory may have run out.
class CommandFailure : public std::exception {
 public:
  CommandFailure(SequenceNumber slot, ClientId client, ByteView command, std::string_view why,
                 bool is_out_of_memory = false)
      : is_out_of_memory_(is_out_of_memory) {
    constexpr std::size_t kShownBytes = 120;
    const auto dots = [](std::size_t size) { return size > kShownBytes ? "..." : ""; };
    fmt::format_to_n(text_.data(), text_.size() - 1,
                     "in slot {}, the command {:?}{} of client {} failed with {:?}{}; {}", slot.value,
                     as_text(command).substr(0, kShownBytes), dots(command.size()), client.value,
                     why.substr(0, kShownBytes), dots(why.size()),
                     is_out_of_memory ? "give this process more memory, or make the service refuse that command"
                                      : "make the service's apply() refuse that command, and start again");
  }

  const char* what() const noexcept override { return text_.data(); }
  bool is_out_of_memory() const { return is_out_of_memory_; }

 private:
  std::array<char, 1280> text_{};
  bool is_out_of_memory_;
};

}  // namespace breakwater
