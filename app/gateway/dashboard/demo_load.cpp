#include "app/gateway/dashboard/demo_load.hpp"

#include <fmt/format.h>

#include "breakwater/booking.hpp"
#include "core/plural.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::gateway {

namespace {

constexpr std::size_t kMaxDesks = 4, kMaxWaiting = 32;
constexpr std::chrono::seconds kReplyTimeout{120};  // the viewer may break the group meanwhile, and fix it
constexpr std::uint32_t kSuitesPerRace = 12;
constexpr std::uint64_t kBookingsPerVoyage = 10'000;

bool is_accepted(const Outcome& outcome) {
  const auto result = outcome.results.size() == 1 ? booking::decode_result(outcome.results[0]) : std::nullopt;
  return result && result->accepted;
}

}  // namespace

// The numbers are random. If one is in use already, that booking is refused, and no harm is done.
DemoLoad::DemoLoad(const ClusterDir& cluster, std::uint32_t suites, std::chrono::milliseconds pause)
    : suites_(suites),
      pause_(pause),
      first_booking_((100 + random_u64() % 900) * kBookingsPerVoyage),
      voyage_(fmt::format("P{}", 1000 + random_u64() % 9000)) {
  const std::shared_ptr<ClientIo> io = make_client_io();
  const auto operator_name = local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role);
  all_.push_back(&clients_.emplace_back(cluster, operator_name.value_or("operator"), io));
  for (const auto& [id, client] : cluster.config.clients) {
    if (all_.size() <= kMaxDesks && local_client_name(cluster.dir, {{id, client}}, ClientRole::writer))
      all_.push_back(&clients_.emplace_back(cluster, client.name, io));
  }
  all_.front()->submit({booking::encode(booking::Open{voyage_, "S", suites, {}})}, kReplyTimeout,
                       [this](const Outcome& outcome) {
                         --waiting_;
                         is_open_ = is_accepted(outcome);
                       });
}

void DemoLoad::offer_suite() {
  ++offered_;
  const bool is_race = offered_ <= races_until_ || offered_ % kSuitesPerRace == 0;
  for (int buyer = 0; buyer < (is_race ? 2 : 1); ++buyer) {
    const std::uint32_t place = ++asked_;
    const booking::Reserve request{{{voyage_}, fmt::format("S-{}", offered_)}, std::to_string(first_booking_ + place)};
    ClusterClient& writer = all_.size() == 1 ? *all_.front() : *all_[1 + place % (all_.size() - 1)];
    ++waiting_;
    writer.submit({booking::encode(request)}, kReplyTimeout, [this](const Outcome& outcome) {
      --waiting_;
      sold_ += is_accepted(outcome) ? 1 : 0;
      unknown_ += outcome.status ? 0 : 1;
    });
  }
  next_offer_ = ClientProxy::Clock::now() + pause_;
}

void DemoLoad::wait_for_answers(std::chrono::milliseconds timeout) {
  const auto end = ClientProxy::Clock::now() + timeout;
  while (waiting_ > 0 && ClientProxy::Clock::now() < end) pump(all_, std::chrono::milliseconds(20));
}

std::optional<std::string> DemoLoad::step() {
  const auto has_more = [&] { return is_open_ && unknown_ == 0 && offered_ < suites_; };
  while (has_more() && waiting_ < kMaxWaiting && ClientProxy::Clock::now() >= next_offer_) offer_suite();
  pump(all_, std::chrono::milliseconds(20));
  if (waiting_ > 0 || has_more()) return std::nullopt;
  if (!is_open_)
    return fmt::format("The group did not confirm that voyage {} is open, so no booking was sent.", voyage_);
  return fmt::format(
      "Voyage {}: {} of {} got a suite{}", voyage_, sold_, plural(asked_, "booking"),
      unknown_ == 0 ? "." : fmt::format("; {} unknown.", plural(unknown_, "outcome is", "outcomes are")));
}

}  // namespace breakwater::gateway
