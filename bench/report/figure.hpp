// Formats measured figures for people to read.
#pragma once

#include <string>

namespace breakwater::bench {

// Prints only the useful decimals: 0.42, 9.3, 123, 4567.
std::string figure(double value);
// whole() prints a figure as "31,616". ms() prints microseconds as milliseconds.
std::string whole(double value);
std::string ms(double us);
// "59 %".
std::string percent(double share);
// "7.36". It first rounds as the JSON does, so that a saved result shows the same digits.
std::string factor(double value);
// "Raft, 3 replicas".
std::string group_name(std::string_view engine_title, double replicas);
// Whether an interval says anything. The ends of a useless one are more than a factor of 100 apart.
bool is_useful_interval(double low, double high);
inline constexpr const char* kUselessInterval = "too wide to tell";
// The interval of a factor from so many samples: "1.31 to 1.76", or kUselessInterval.
std::string factor_interval(double low, double high, double samples);

}  // namespace breakwater::bench
