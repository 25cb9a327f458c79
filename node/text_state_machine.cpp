// Runs a user's state machine with text commands. It is not in core/, because it writes to the log of the process.
#include <atomic>
#include <bit>
#include <iostream>
#include <new>

#include <fmt/format.h>

#include "breakwater/state_machine.hpp"

namespace breakwater {

Applied TextStateMachine::apply(ByteView command, const CommandContext& context) {
  if (context.role == ClientRole::reader) return {to_bytes("not_permitted")};
  // Health checks send a binary command, which must change nothing. It has a zero byte, and text never has one.
  if (as_text(command).contains('\0')) return {to_bytes("malformed")};
  undo_.clear();
  try {
    return {to_bytes(run(std::string(as_text(command)), context).substr(0, kMaxResultBytes))};
  } catch (const std::bad_array_new_length& error) {  // a bad_alloc that every replica gets alike
    return fail(command, error.what());
  } catch (const std::bad_alloc&) {
    throw;
  } catch (const std::exception& error) {
    return fail(command, error.what());
  } catch (...) {
    return fail(command, "it threw something other than a std::exception");
  }
}

Applied TextStateMachine::fail(ByteView command, const char* why) {
  for (const auto& [key, value] : undo_) {
    if (value) values_.put(key, as_bytes(*value));
    else values_.erase(key);
  }
  // Log only the first failures, and then ever fewer, so that a client cannot fill the disk with these lines.
  constexpr std::size_t kAlwaysReported = 16;
  static std::atomic<std::size_t> failures = 0;
  if (const std::size_t count = ++failures; count <= kAlwaysReported || std::has_single_bit(count)) {
    std::cerr << fmt::format("the command {:?} failed with {:?}, and changed nothing (failure {})\n", as_text(command),
                             std::string_view(why), count);
  }
  return {to_bytes("failed")};
}

std::optional<std::string> TextStateMachine::get(const std::string& key) const {
  const std::optional<StateTable::Row> row = values_.find(key);
  return row ? std::optional(std::string(as_text(values_.value(*row)))) : std::nullopt;
}

bool TextStateMachine::put(const std::string& key, const std::string& value) {
  if (key.size() > kMaxKeyBytes || value.size() > kMaxValueBytes) return false;
  undo_.try_emplace(key, get(key));
  values_.put(key, as_bytes(value));
  return true;
}

void TextStateMachine::erase(const std::string& key) {
  undo_.try_emplace(key, get(key));
  values_.erase(key);
}

}  // namespace breakwater
