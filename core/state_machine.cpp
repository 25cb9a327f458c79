#include "breakwater/state_machine.hpp"

#include <algorithm>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater {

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
  const std::optional<StateTable::Row> row = values_.find(key);
  return row ? std::optional(std::string(as_text(values_.value(*row)))) : std::nullopt;
}

bool TextStateMachine::put(const std::string& key, const std::string& value) {
  if (key.size() > kMaxKeyBytes || value.size() > kMaxValueBytes) return false;
  values_.put(key, as_bytes(value));
  return true;
}

}  // namespace breakwater
