#include "breakwater/state_machine.hpp"

#include <algorithm>
#include <utility>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater {

namespace {
constexpr char kServiceKeyPrefix = 'b';  // the first byte of a leaf's key; sessions, the group and the time have others
}

ServiceSettings& ServiceSettings::set(const ServiceSetting& setting, std::uint64_t value) {
  if (value == get(setting)) return *this;
  auto entry = std::ranges::find(entries_, setting.name, &Entry::name);
  if (entry == entries_.end()) entry = std::ranges::find(entries_, std::string_view(), &Entry::name);
  BW_ASSERT(entry != entries_.end());
  *entry = value == setting.default_value ? Entry{} : Entry{setting.name, value};
  std::ranges::sort(entries_, {}, &Entry::name);
  return *this;
}

Applied TextStateMachine::apply(ByteView command, const CommandContext& context) {
  if (context.role == ClientRole::reader) return {to_bytes("not_permitted")};
  // Health checks send a binary command, which must change nothing. It has a zero byte, and text never has one.
  if (as_text(command).contains('\0')) return {to_bytes("malformed")};
  return {to_bytes(run(std::string(as_text(command)), context).substr(0, kMaxResultBytes))};
}

std::optional<std::string> TextStateMachine::get(const std::string& key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? std::nullopt : std::optional(found->second);
}

bool TextStateMachine::put(const std::string& key, const std::string& value) {
  if (key.size() > kMaxKeyBytes || value.size() > kMaxValueBytes) return false;
  values_[key] = value;
  changed_.insert(key);
  return true;
}

void TextStateMachine::erase(const std::string& key) {
  if (values_.erase(key) > 0) changed_.insert(key);
}

std::vector<Bytes> TextStateMachine::take_changed() {
  std::vector<Bytes> keys;
  for (const std::string& key : std::exchange(changed_, {}))
    keys.push_back(Writer().u8(kServiceKeyPrefix).raw(as_bytes(key)).take());
  return keys;
}

std::optional<Bytes> TextStateMachine::leaf(ByteView key) const {
  const auto found = as_text(key).starts_with(kServiceKeyPrefix) ? values_.find(as_text(key).substr(1)) : values_.end();
  return found == values_.end() ? std::nullopt : std::optional(to_bytes(found->second));
}

bool TextStateMachine::load_leaf(ByteView key, ByteView value) {
  return as_text(key).starts_with(kServiceKeyPrefix) && values_.emplace(as_text(key).substr(1), as_text(value)).second;
}

void TextStateMachine::clear() {
  values_.clear();
  changed_.clear();
}

}  // namespace breakwater
