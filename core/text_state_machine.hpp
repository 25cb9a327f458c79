// The short way to write a state machine: commands and results are text, and the state is a map of texts.
#pragma once

#include <map>
#include <set>
#include <string>

#include "core/state_machine.hpp"

namespace breakwater {

// It keeps track of the leaves, so checkpoints, state transfer and the audit work without further code. One thread.
class TextStateMachine : public StateMachine {
 public:
  static constexpr std::size_t kMaxKeyBytes = 256, kMaxValueBytes = 4096, kMaxResultBytes = 4096;

  Applied apply(ByteView command, const CommandContext& context) final;
  std::uint64_t extra_work(ByteView, const CommandContext&) const final { return 0; }
  bool only_reads(ByteView) const final { return false; }  // so every command gets a slot
  Applied read(ByteView, const CommandContext&) const final { return {}; }
  std::vector<Bytes> take_changed() final;
  std::optional<Bytes> leaf(ByteView key) const final;
  std::size_t changes() const final { return changed_.size(); }
  bool load_leaf(ByteView key, ByteView value) final;
  void clear() final;

 protected:
  // Must be deterministic and quick, and must not throw. `command` may be any bytes but zero. A longer result is cut.
  virtual std::string run(const std::string& command, const CommandContext& context) = 0;

  std::optional<std::string> get(const std::string& key) const;
  // Returns false, and changes nothing, if the key or the value is too long.
  [[nodiscard]] bool put(const std::string& key, const std::string& value);
  void erase(const std::string& key);

 private:
  std::map<std::string, std::string, std::less<>> values_;
  std::set<std::string> changed_;
};

}  // namespace breakwater
