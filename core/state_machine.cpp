// Implements ServiceSettings of breakwater/state_machine.hpp.
#include "breakwater/state_machine.hpp"

#include <algorithm>

#include "core/assert.hpp"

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

}  // namespace breakwater
