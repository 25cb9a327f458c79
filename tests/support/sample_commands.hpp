// One valid command of each kind, made from its list of fields.
#pragma once

#include "booking/command_kind.hpp"
#include "breakwater/booking.hpp"

namespace breakwater::booking {

inline void fill_sample(std::string& name, unsigned n) { name = 'N' + std::to_string(n); }
void fill_sample(std::integral auto& number, unsigned n) { number = n; }
template <class T>
void fill_sample(std::vector<T>& items, unsigned n) {
  fill_sample(items.emplace_back(), n);
}
template <class T>
void fill_sample(std::optional<T>& value, unsigned n) {
  fill_sample(value.emplace(), n);
}

// Each field has a different value. Of two fields that exclude each other, the first one is set.
inline std::vector<Command> sample_commands() {
  std::vector<Command> samples;
  for_each_kind([&]<class C>(std::type_identity<C>) {
    C c;
    unsigned n = 0;
    C::fields(c, [&](const Field& field, auto& value) {
      if (field.is_required) fill_sample(value, ++n);
    });
    C::fields(c, [&]<class T>(const Field& field, T& value) {
      if (field.is_required) return;
      fill_sample(value, ++n);
      if constexpr (requires { c.is_valid(); }) {
        if (!c.is_valid()) value = T{};
      }
    });
    samples.emplace_back(std::move(c));
  });
  return samples;
}

}  // namespace breakwater::booking
