// Formats measured figures for people to read.
#pragma once

#include <string>

namespace breakwater::bench {

// Prints only the useful decimals: 0.42, 9.3, 123, 4567.
std::string figure(double value);
// "59 %".
std::string percent(double share);

}  // namespace breakwater::bench
