#include "bench/workload.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/random.hpp"
#include "crypto/transport_key.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::bench {

namespace {

// Builds an `open` of the class with enough suites to fill `bytes`. Each suite's name has a length prefix of one byte.
Bytes open_of(const std::string& voyage, const std::string& suite_class, std::uint32_t bytes) {
  booking::Open open{voyage, suite_class, 0, {}};
  const std::size_t space = bytes - booking::encode(open).size();
  const std::size_t names = (space + booking::kMaxNameBytes) / (booking::kMaxNameBytes + 1);
  for (std::size_t i = 0; i < names; ++i) {
    const std::size_t share = space / names + (i < space % names ? 1 : 0);
    std::string name = std::to_string(i);
    name.resize(share - 1, 'S');
    open.names.push_back(std::move(name));
  }
  return booking::encode(open);
}

Bytes sample_of(const Workload& workload, std::uint64_t number, bool is_read) {
  constexpr int kMaxDraws = 100'000;
  if (workload.is_null()) return null_command(is_read, workload.payload_bytes, workload.reply_bytes);

  Random random(number);
  for (int draw = 0; draw < kMaxDraws; ++draw) {
    Bytes sample = to_bytes(workload.service.sample_command(random.next()));
    if (!workload.reads_ppm || workload.machine->only_reads(sample) == is_read) return sample;
  }
  throw UserError(fmt::format("--reads: only_reads() of this service is {} for each of its sample commands; {}",
                              !is_read,
                              is_read ? "leave out --reads, or see docs/integrate/service.md" : "give --reads 100%"));
}

}  // namespace

// A call reads if the running sum of the share passes a whole number with it.
bool Workload::is_read(std::uint64_t call) const {
  const std::uint64_t share = reads_ppm.value_or(0);
  return call % kAllPpm * share % kAllPpm + share >= kAllPpm;
}

// Returns `name` and a random part, such as "load-3fa81c09e2-", for ids that no other run has made.
static std::string unique_prefix(std::string_view name) {
  constexpr std::size_t kRandomBytes = 5;
  return fmt::format("{}-{}-", name, to_hex(random_bytes(kRandomBytes)));
}

Workload Workload::with_unique_names(std::string_view name) {
  constexpr std::size_t kOtherBytes = 16;  // the class, and the numbers of voyage and booking
  std::string prefix = unique_prefix(name);
  const auto bytes = static_cast<std::uint32_t>(2 * prefix.size() + kOtherBytes);
  return {bytes, std::move(prefix)};
}

// Returns the command that opens a voyage. The class's name holds the padding that does not fit into a booking's id.
booking::Open Workload::opening(std::uint64_t voyage) const {
  const std::size_t class_bytes = makes_bookings() && payload_bytes > booking::kMaxNameBytes ? 8 : 1;
  return {fmt::format("{}V{}", prefix, voyage + 1), std::string(class_bytes, 'C'), suites, {}};
}

// A booking site reads one suite before it offers it.
Bytes Workload::read(std::uint64_t number) const {
  if (service) return sample_of(*this, number, true);
  const booking::Open open = opening(0);
  return booking::encode(
      booking::Show{open.voyage, fmt::format("{}-{}", open.suite_class, number % suites + 1), std::nullopt});
}

Bytes Workload::command(std::uint64_t number) const {
  if (service) return sample_of(*this, number, false);
  booking::Open open = opening(voyage_of(number));
  if (!makes_bookings()) return open_of(open.voyage, open.suite_class, payload_bytes);
  const std::size_t used = open.voyage.size() + open.suite_class.size() + prefix.size();
  const std::size_t digits = std::max<std::size_t>(payload_bytes, used + 1) - used;
  return booking::encode(booking::Reserve{{{std::move(open.voyage)}, std::nullopt, std::move(open.suite_class)},
                                          fmt::format("{}{:0{}}", prefix, number + 1, digits)});
}

bool Workload::is_expected(const booking::Result& result) const {
  return makes_bookings() ? result.accepted : result.reason == booking::Reason::voyage_exists;
}

}  // namespace breakwater::bench
